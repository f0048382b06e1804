// SPDX-License-Identifier: Apache-2.0

import java.util.HashMap;
import java.util.Map;
import org.apache.storm.utils.ConfigUtils;
import org.apache.storm.validation.ConfigValidation;

/** Prints a conf as Storm's worker does. The arguments are which of Storm's classes to use first, and the conf's keys. */
public final class LogConf {
    public static void main(String[] args) {
        Map<String, Object> conf = new HashMap<>();
        if (args[0].equals("validation")) {
            ConfigValidation.validateFields(conf);
        }
        for (int i = 1; i < args.length; i++) {
            conf.put(args[i], "shown");
        }
        System.out.println(ConfigUtils.maskPasswords(conf));
    }
}
