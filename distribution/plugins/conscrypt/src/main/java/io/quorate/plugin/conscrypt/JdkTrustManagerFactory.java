package io.quorate.plugin.conscrypt;

import org.jspecify.annotations.Nullable;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.InvalidAlgorithmParameterException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;

import javax.net.ssl.ManagerFactoryParameters;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.TrustManagerFactorySpi;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Gives libraries the JDK's trust manager, so that the plugin does not change which servers they
 * trust. Unadapted, it rejects every TLS 1.3 server of a Conscrypt client, because Conscrypt 2.9.0
 * names the key exchange {@code GENERIC}, which the JDK does not know.
 */
public final class JdkTrustManagerFactory extends TrustManagerFactorySpi {
    private final TrustManagerFactory factory;

    /** Called by the provider. */
    public JdkTrustManagerFactory() throws GeneralSecurityException {
        factory = TrustManagerFactory.getInstance("PKIX", "SunJSSE");
    }

    @Override
    protected void engineInit(@Nullable KeyStore anchors) throws KeyStoreException {
        factory.init(anchors);
    }

    @Override
    protected void engineInit(ManagerFactoryParameters parameters)
            throws InvalidAlgorithmParameterException {
        factory.init(parameters);
    }

    @Override
    protected TrustManager[] engineGetTrustManagers() {
        return new TrustManager[] {
            new Adapter((X509ExtendedTrustManager) factory.getTrustManagers()[0])
        };
    }

    private static final class Adapter extends X509ExtendedTrustManager {
        private final X509ExtendedTrustManager delegate;

        Adapter(X509ExtendedTrustManager delegate) {
            this.delegate = delegate;
        }

        /** Returns the JDK's name for the key exchange of TLS 1.3. */
        private static String translate(String authType) {
            return authType.equals("GENERIC") ? "UNKNOWN" : authType;
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType)
                throws CertificateException {
            delegate.checkClientTrusted(chain, authType);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
                throws CertificateException {
            delegate.checkClientTrusted(chain, authType, socket);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
                throws CertificateException {
            delegate.checkClientTrusted(chain, authType, engine);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType)
                throws CertificateException {
            delegate.checkServerTrusted(chain, translate(authType));
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
                throws CertificateException {
            delegate.checkServerTrusted(chain, translate(authType), socket);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
                throws CertificateException {
            delegate.checkServerTrusted(chain, translate(authType), engine);
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return delegate.getAcceptedIssuers();
        }
    }
}
