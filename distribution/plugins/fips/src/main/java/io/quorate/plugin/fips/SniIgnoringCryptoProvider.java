package io.quorate.plugin.fips;

import org.bouncycastle.tls.crypto.TlsCipher;
import org.bouncycastle.tls.crypto.TlsCryptoParameters;
import org.bouncycastle.tls.crypto.impl.jcajce.JcaTlsCrypto;
import org.bouncycastle.tls.crypto.impl.jcajce.JcaTlsCryptoProvider;

import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;

/**
 * Makes servers discard the client's SNI, and changes no cryptography. With bctls-fips 2.1.25, a
 * name such as {@code etcd_1}, which etcd accepts, fails the handshake when it is copied to the
 * session. The creation of the cipher is a public callback that precedes that copy.
 */
final class SniIgnoringCryptoProvider extends JcaTlsCryptoProvider {
    @Override
    public JcaTlsCrypto create(SecureRandom keyRandom, SecureRandom nonceRandom) {
        return new JcaTlsCrypto(getHelper(), keyRandom, nonceRandom) {
            @Override
            public TlsCipher createCipher(TlsCryptoParameters parameters, int cipher, int mac)
                    throws IOException {
                List<?> names = parameters.getSecurityParametersHandshake().getClientServerNames();
                if (parameters.isServer() && names != null) names.clear();
                return super.createCipher(parameters, cipher, mac);
            }
        };
    }
}
