// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.security;

import java.io.File;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.apache.storm.security.auth.ITransportPlugin;
import org.apache.storm.security.auth.ThriftConnectionType;
import org.apache.storm.security.auth.digest.DigestSaslTransportPlugin;
import org.apache.storm.security.auth.workertoken.WorkerTokenClientCallbackHandler;
import org.apache.storm.thrift.TProcessor;
import org.apache.storm.thrift.server.TServer;
import org.apache.storm.thrift.transport.TSocket;
import org.apache.storm.thrift.transport.TTransport;
import org.apache.storm.thrift.transport.TTransportException;

/**
 * Connects Storm's Thrift clients to gust's daemons over TLS, with the stores in {@code nimbus.thrift.tls.client.*}. Storm itself has no
 * TLS for DRPC, and sends no worker token over TLS. A worker logs in with its token after the handshake, and any other client is
 * identified by its certificate.
 */
public final class TlsTransportPlugin implements ITransportPlugin {
    private static final String STORES = "nimbus.thrift.tls.client.";
    private static final String CHECKS_NIMBUS_NAME = "gust.nimbus.tls.hostname.verification";
    private static final int HANDSHAKE_MILLIS = 30_000;
    private static final int KEPT_SESSIONS = 16;

    // The last context, and the stores that it was made of. Both are guarded by the class.
    private static SSLContext lastContext;
    private static List<Object> lastStores;

    private ThriftConnectionType tokenType;
    private Map<String, Object> conf;

    @Override
    public void prepare(ThriftConnectionType type, Map<String, Object> topoConf) {
        // The name is compared because older releases of Storm lack this constant.
        tokenType = type.name().equals("NIMBUS_TLS") ? ThriftConnectionType.NIMBUS : type;
        conf = topoConf;
    }

    @Override
    public TTransport connect(TTransport transport, String serverHost, String asUser) throws IOException, TTransportException {
        TSocket socket = (TSocket) transport;
        try {
            TSocket encrypted = socket;
            if (!(socket.getSocket() instanceof SSLSocket)) {
                encrypted = encrypt(socket, serverHost);
            } else if (!Boolean.FALSE.equals(conf.get(CHECKS_NIMBUS_NAME))) {
                // Storm has made the TLS socket for Nimbus's port, but no handshake yet, and would accept any name.
                handshake((SSLSocket) socket.getSocket());
            }
            if (WorkerTokenClientCallbackHandler.findWorkerTokenInSubject(tokenType) == null) {
                return encrypted;
            }
            ITransportPlugin login = new DigestSaslTransportPlugin();
            login.prepare(tokenType, conf);
            return login.connect(encrypted, serverHost, asUser);
        } catch (TTransportException e) {
            boolean openedByStorm = socket.getSocket() instanceof SSLSocket;
            socket.close();
            if (openedByStorm) {
                // After a TTransportException Storm calls again with this transport, which cannot be opened a second time.
                throw new IOException("log in to " + serverHost, e);
            }
            throw e;
        }
    }

    private TSocket encrypt(TSocket transport, String host) throws IOException, TTransportException {
        SSLContext context = context();
        transport.open();
        Socket plain = transport.getSocket();
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket(plain, host, plain.getPort(), true);
        handshake(socket);
        return new TSocket(socket);
    }

    /** Fails, and closes the socket, unless the server's certificate has the name for which the socket was made. */
    private static void handshake(SSLSocket socket) throws IOException {
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        int timeout = socket.getSoTimeout();
        socket.setSoTimeout(HANDSHAKE_MILLIS);
        socket.startHandshake();
        socket.setSoTimeout(timeout);
    }

    /**
     * Reads the stores again if they have changed, so that a renewed certificate is used without a restart. Reading them is slow, and a
     * worker connects to its supervisor every second.
     */
    private SSLContext context() throws IOException {
        List<Object> stores = new ArrayList<>();
        for (String kind : List.of("keystore", "truststore")) {
            File file = new File(setting(kind + ".path"));
            stores.add(List.of(file, file.lastModified(), file.length(), setting(kind + ".password")));
        }
        synchronized (TlsTransportPlugin.class) {
            if (!stores.equals(lastStores)) {
                lastContext = newContext();
                lastStores = stores;
            }
            return lastContext;
        }
    }

    private SSLContext newContext() throws IOException {
        try {
            KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keys.init(store("keystore"), setting("keystore.password").toCharArray());
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(store("truststore"));
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
            context.getClientSessionContext().setSessionCacheSize(KEPT_SESSIONS);
            return context;
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException("read the stores in " + STORES + "*", e);
        }
    }

    private KeyStore store(String kind) throws IOException, GeneralSecurityException {
        return KeyStore.getInstance(new File(setting(kind + ".path")), setting(kind + ".password").toCharArray());
    }

    private String setting(String name) throws IOException {
        Object value = conf.get(STORES + name);
        if (value == null) {
            throw new IOException(STORES + name + " is not set");
        }
        return value.toString();
    }

    @Override
    public TServer getServer(TProcessor processor) throws IOException {
        throw new IOException(getClass().getName() + " is only for clients of gust's daemons");
    }

    @Override
    public int getPort() {
        return -1;
    }
}
