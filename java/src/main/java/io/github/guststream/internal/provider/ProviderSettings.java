// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.provider;

import com.esotericsoftware.kryo.DefaultSerializer;
import com.esotericsoftware.kryo.KryoSerializable;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a topology's configuration asks of one state.
 *
 * @param copyValues whether only a put stores a value, and each get returns a new copy
 * @param kryo whether even a new state uses Kryo or the topology's serializers
 * @param customKeys whether the topology has a serializer for keys, whose bytes then decide which keys are equal
 * @param drop whether a state whose classes have changed is emptied
 */
public record ProviderSettings(boolean copyValues, boolean kryo, boolean customKeys, boolean drop) {
    static final String KEY = "topology.state.provider.config";
    private static final Logger LOG = LoggerFactory.getLogger(ProviderSettings.class);
    private static final Pattern TOKEN = Pattern.compile("\"(?:[^\"\\\\]++|\\\\.)*+\"|[\\w.+-]+|\\S");
    private static final Set<String> KNOWN = Set.of("copyValues", "followAll", "kryo", "keyClass", "valueClass", "keySerializerClass",
            "valueSerializerClass", "jedisPoolConfig", "jedisClusterConfig");

    /** Reads the settings for a state, whose name is "component" or "component/part". */
    public static ProviderSettings of(Map<String, Object> conf, String state) {
        Map<String, String> config = members(conf.get(KEY) instanceof String text ? text : "");
        config.keySet().stream().filter(name -> !KNOWN.contains(name))
                .forEach(name -> LOG.warn("{} has the member {}, which has no effect. gust knows {}.", KEY, name, new TreeSet<>(KNOWN)));
        // Storm's own code puts whatever it changes, and so does a bolt that was written for Redis.
        boolean ofStorm = state.matches("\\$checkpointspout(/.*)?|.*/window(-partitions|-systemstate)?");
        boolean forRedis = config.containsKey("jedisPoolConfig") || config.containsKey("jedisClusterConfig");
        boolean customKeys = config.containsKey("keySerializerClass");
        boolean customTuples = namesSerializer(conf.get("topology.kryo.register"))
                || conf.get("topology.kryo.decorators") instanceof Collection<?> decorators && !decorators.isEmpty()
                || conf.get("topology.kryo.factory") instanceof String factory && !factory.startsWith("org.apache.storm.");
        Collection<?> registered = conf.get("topology.state.kryo.register") instanceof Collection<?> classes ? classes : List.of();
        boolean custom = customKeys || config.containsKey("valueSerializerClass") || namesSerializer(registered)
                || Stream.concat(registered.stream(), Stream.of(config.get("keyClass"), config.get("valueClass"))).anyMatch(ProviderSettings::hasKryoForm)
                || customTuples && state.endsWith("/window");
        boolean followAll = flag(config, "followAll", false);
        boolean copyValues = flag(config, "copyValues", forRedis && !followAll);
        if (copyValues && followAll) {
            throw new IllegalArgumentException("copyValues and followAll in " + KEY + " exclude each other");
        }
        return new ProviderSettings(copyValues || ofStorm, flag(config, "kryo", false) || custom, customKeys,
                "drop".equals(conf.get("gust.state.on.change")));
    }

    private static boolean namesSerializer(Object registrations) {
        return registrations instanceof Map<?, ?> map && map.values().stream().anyMatch(Objects::nonNull)
                || registrations instanceof Collection<?> list && list.stream().anyMatch(ProviderSettings::namesSerializer);
    }

    private static boolean hasKryoForm(Object className) {
        try {
            Class<?> type = className instanceof String name ? Class.forName(name.replace("\"", "")) : Object.class;
            return KryoSerializable.class.isAssignableFrom(type) || type.isAnnotationPresent(DefaultSerializer.class);
        } catch (ClassNotFoundException e) {
            return false; // Storm skips such a registration too.
        }
    }

    private static boolean flag(Map<String, String> config, String name, boolean otherwise) {
        String value = config.getOrDefault(name, String.valueOf(otherwise));
        if (!value.equals("true") && !value.equals("false")) {
            throw new IllegalArgumentException(name + " in " + KEY + " must be true or false, not " + value);
        }
        return Boolean.parseBoolean(value);
    }

    /** Returns the first token of each member of a JSON object that is not null. Storm's releases have no JSON library in common. */
    private static Map<String, String> members(String json) {
        List<String> tokens = TOKEN.matcher(json).results().map(found -> found.group()).toList();
        Map<String, String> members = new HashMap<>();
        int depth = 0;
        for (int i = 0; i < tokens.size() - 1; i++) {
            String token = tokens.get(i);
            if (token.equals("{")) {
                depth++;
            } else if (token.equals("}")) {
                depth--;
            } else if (depth == 1 && token.equals(":") && !tokens.get(i + 1).equals("null")) {
                members.put(tokens.get(i - 1).replace("\"", ""), tokens.get(i + 1));
            }
        }
        return members;
    }
}
