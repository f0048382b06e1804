// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.analysis;

import java.util.Set;
import java.util.regex.Pattern;

/** What an object is for, judged by its class. The first role whose pattern matches one of its supertypes applies. */
enum Role {
    TUPLE("a tuple", "org/apache/storm/tuple/ITuple"),
    COLLECTOR("a collector", "org/apache/storm/(task/IErrorReporter|.*Collector)"),
    CONTEXT("the topology's context", "org/apache/storm/task/(GeneralTopology|IMetrics)Context"),
    KEYED_STATE("Storm's keyed state", "org/apache/storm/state/State"),
    THREAD("a thread", "java/lang/(Thread(\\$Builder)?|Process)|java/util/(Timer|concurrent/(Executor|Future|CompletionStage))"),
    LOGGER(null, "(org/slf4j|org/apache/log4j|org/apache/(commons/)?logging|java/util/logging)/.*"),
    CACHE("a cache whose serial form omits its entries", ".*/(common|caffeine)/cache/(Cache|AsyncCache|CacheBuilder|Caffeine)"),
    /** Metrics, parsers, formatters, locks and random numbers change when they are used, but a new one is as good as the old one. */
    TOOL(null, "org/apache/storm/(metric/api/IMetric|metrics2/.*)|(com/codahale/metrics|io/micrometer|io/prometheus)/.*|.*/RandomGenerator"
            + "|java/(util/(Random|Formatter|regex/.*|zip/(Checksum|..flater)|concurrent/(locks/.*|Semaphore))|(text|time/format|security|nio/charset)/.*)"
            + "|javax/(xml|crypto|script)/.*"),
    CONNECTION("a connection or a stream", "java/(sql/Wrapper|io/(InputStream|OutputStream|Reader|Writer|RandomAccessFile)|net/(\\w*Socket|URLConnection)"
            + "|net/http/HttpClient|nio/channels/Channel)"),
    DATA(null, "");

    private static final Pattern TOOLS = Pattern.compile(".*(Parser|Format|Formatter|Mapper|Gson|GsonBuilder|Kryo|Yaml|Tika|[sS]erializer|Encoder|Decoder"
            + "|Tokenizer|Stemmer|Analyzer|ObjectReader|ObjectWriter|RateLimiter)");
    private static final Pattern CLIENTS = Pattern.compile(".*(Closeable|Client|Connection|Producer|DataSource|MongoCollection|DBCollection)");

    /** What the user is told that a field holds, or null if such an object can be stored. */
    final String refusal;
    private final Pattern pattern;

    Role(String refusal, String pattern) {
        this.refusal = refusal;
        this.pattern = Pattern.compile(pattern);
    }

    static Role of(String type, Classes classes) {
        Set<String> supertypes = classes.supertypes(type);
        for (Role role : values()) {
            if (supertypes.stream().anyMatch(role.pattern.asMatchPredicate())) {
                return role;
            }
        }
        // The application's own classes are judged by their code, and only those of libraries by their names.
        if (classes.isOwn(type) || type.startsWith("java/") || type.startsWith("[")) {
            return DATA;
        }
        return TOOLS.matcher(type).matches() ? TOOL : supertypes.stream().anyMatch(CLIENTS.asMatchPredicate()) ? CONNECTION : DATA;
    }

    /** Reports whether a change of such an object is one that a crash would erase. */
    boolean isState() {
        return this == DATA || this == CACHE;
    }
}
