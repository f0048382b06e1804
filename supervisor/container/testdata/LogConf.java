// SPDX-License-Identifier: Apache-2.0

import java.util.HashMap;
import java.util.Map;
import org.apache.storm.utils.ConfigUtils;
import org.apache.storm.validation.ConfigValidation;

/** Validates and prints a conf as Storm's worker does. The arguments are its keys. */
public final class LogConf {
    public static void main(String[] keys) {
        Map<String, Object> conf = new HashMap<>();
        conf.put("gust.tls.keystore.password", null);
        ConfigValidation.validateFields(conf);
        for (String key : keys) {
            conf.put(key, "sesame");
        }
        System.out.println(ConfigUtils.maskPasswords(conf));
    }
}
