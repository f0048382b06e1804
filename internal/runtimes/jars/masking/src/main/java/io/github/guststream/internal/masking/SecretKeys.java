// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.internal.masking;

import org.apache.storm.validation.ConfigValidation;
import org.apache.storm.validation.ConfigValidationAnnotations.Password;
import org.apache.storm.validation.Validated;

/**
 * Marks conf keys as passwords. A worker logs its whole conf at its start, and masks only the keys that a {@link Validated} service marks.
 * Storm itself does not mark the passwords of the workers' key stores.
 */
public final class SecretKeys implements Validated {
    @Password(validatorClass = AnyValue.class)
    public static final String DRPC_HTTPS_KEY_PASSWORD = "drpc.https.key.password";
    @Password(validatorClass = AnyValue.class)
    public static final String DRPC_HTTPS_KEYSTORE_PASSWORD = "drpc.https.keystore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String DRPC_HTTPS_TRUSTSTORE_PASSWORD = "drpc.https.truststore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String GUST_KAFKA_SPOUTS = "gust.kafka.spouts";
    @Password(validatorClass = AnyValue.class)
    public static final String GUST_LOGVIEWER_SECRET = "gust.logviewer.secret";
    @Password(validatorClass = AnyValue.class)
    public static final String GUST_TLS_KEYSTORE_PASSWORD = "gust.tls.keystore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String GUST_TLS_TRUSTSTORE_PASSWORD = "gust.tls.truststore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String GUST_TOPOLOGY_SITE_CONF = "gust.topology.site.conf";
    @Password(validatorClass = AnyValue.class)
    public static final String GUST_TOPOLOGY_SITE_CONF_REPLACED = "gust.topology.site.conf.replaced";
    @Password(validatorClass = AnyValue.class)
    public static final String LOGVIEWER_HTTPS_KEY_PASSWORD = "logviewer.https.key.password";
    @Password(validatorClass = AnyValue.class)
    public static final String LOGVIEWER_HTTPS_KEYSTORE_PASSWORD = "logviewer.https.keystore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String LOGVIEWER_HTTPS_TRUSTSTORE_PASSWORD = "logviewer.https.truststore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String NIMBUS_THRIFT_TLS_CLIENT_KEYSTORE_PASSWORD = "nimbus.thrift.tls.client.keystore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String NIMBUS_THRIFT_TLS_CLIENT_TRUSTSTORE_PASSWORD = "nimbus.thrift.tls.client.truststore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String NIMBUS_THRIFT_TLS_SERVER_KEYSTORE_PASSWORD = "nimbus.thrift.tls.server.keystore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String NIMBUS_THRIFT_TLS_SERVER_TRUSTSTORE_PASSWORD = "nimbus.thrift.tls.server.truststore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String STORM_MESSAGING_NETTY_TLS_CLIENT_KEYSTORE_PASSWORD = "storm.messaging.netty.tls.client.keystore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String STORM_MESSAGING_NETTY_TLS_CLIENT_TRUSTSTORE_PASSWORD = "storm.messaging.netty.tls.client.truststore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String STORM_MESSAGING_NETTY_TLS_KEYSTORE_PASSWORD = "storm.messaging.netty.tls.keystore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String STORM_MESSAGING_NETTY_TLS_TRUSTSTORE_PASSWORD = "storm.messaging.netty.tls.truststore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String STORM_ZOOKEEPER_AUTH_PASSWORD = "storm.zookeeper.auth.password";
    @Password(validatorClass = AnyValue.class)
    public static final String STORM_ZOOKEEPER_AUTH_PAYLOAD = "storm.zookeeper.auth.payload";
    @Password(validatorClass = AnyValue.class)
    public static final String STORM_ZOOKEEPER_SSL_KEYSTORE_PASSWORD = "storm.zookeeper.ssl.keystore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String STORM_ZOOKEEPER_SSL_TRUSTSTORE_PASSWORD = "storm.zookeeper.ssl.truststore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String STORM_ZOOKEEPER_TOPOLOGY_AUTH_PAYLOAD = "storm.zookeeper.topology.auth.payload";
    @Password(validatorClass = AnyValue.class)
    public static final String SUPERVISOR_THRIFT_TLS_CLIENT_KEYSTORE_PASSWORD = "supervisor.thrift.tls.client.keystore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String SUPERVISOR_THRIFT_TLS_CLIENT_TRUSTSTORE_PASSWORD = "supervisor.thrift.tls.client.truststore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String SUPERVISOR_THRIFT_TLS_SERVER_KEYSTORE_PASSWORD = "supervisor.thrift.tls.server.keystore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String SUPERVISOR_THRIFT_TLS_SERVER_TRUSTSTORE_PASSWORD = "supervisor.thrift.tls.server.truststore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String UI_HTTPS_KEY_PASSWORD = "ui.https.key.password";
    @Password(validatorClass = AnyValue.class)
    public static final String UI_HTTPS_KEYSTORE_PASSWORD = "ui.https.keystore.password";
    @Password(validatorClass = AnyValue.class)
    public static final String UI_HTTPS_TRUSTSTORE_PASSWORD = "ui.https.truststore.password";

    /** Replaces the annotation's default validator, which refuses null. */
    public static final class AnyValue extends ConfigValidation.Validator {
        @Override
        public void validateField(String name, Object value) {}
    }
}
