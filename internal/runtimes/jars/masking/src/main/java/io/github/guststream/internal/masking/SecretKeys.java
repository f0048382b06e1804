// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.masking;

import java.io.UnsupportedEncodingException;
import java.lang.reflect.Field;
import java.net.URLDecoder;
import java.util.Set;
import org.apache.storm.utils.ConfigUtils;
import org.apache.storm.validation.Validated;

/**
 * Makes Storm mask the conf keys that the supervisor names. A worker logs its whole conf at its start, and masks only the keys in a private set.
 * Storm loads each {@link Validated} service to fill that set, and so runs this class before it logs a conf, whatever the main class is.
 */
public final class SecretKeys implements Validated {
    /** The keys, URL-encoded and separated by commas. */
    private static final String PROPERTY = "gust.masked.keys";

    static {
        try {
            Set<String> masked = maskedByStorm();
            for (String key : System.getProperty(PROPERTY, "").split(",")) {
                masked.add(URLDecoder.decode(key, "UTF-8"));
            }
        } catch (ReflectiveOperationException | UnsupportedEncodingException e) {
            System.err.println("This worker's log may show secrets, because gust does not know its release of Storm: " + e);
        }
    }

    @SuppressWarnings("unchecked")
    private static Set<String> maskedByStorm() throws ReflectiveOperationException {
        Field field = ConfigUtils.class.getDeclaredField("passwordConfigKeys");
        field.setAccessible(true);
        return (Set<String>) field.get(null);
    }
}
