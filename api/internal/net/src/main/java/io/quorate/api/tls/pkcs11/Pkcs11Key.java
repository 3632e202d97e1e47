package io.quorate.api.tls.pkcs11;

import org.jspecify.annotations.Nullable;

import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Security;
import java.security.interfaces.ECKey;
import java.security.interfaces.RSAKey;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.ECParameterSpec;

/** A private key in a PKCS #11 token. It can only sign, and is not serializable. Thread-safe. */
@SuppressWarnings("serial")
public sealed interface Pkcs11Key extends PrivateKey {
    /**
     * Finds the private key for a public key, and installs the JCA provider that signs with it.
     *
     * @param uri an RFC 7512 URI with {@code module-path} and {@code pin-source}
     * @throws GeneralSecurityException if the URI is invalid, or the token cannot sign with the key
     */
    static PrivateKey load(String uri, PublicKey publicKey) throws GeneralSecurityException {
        Pkcs11Key key =
                switch (publicKey.getAlgorithm()) {
                    case "RSA" -> new Rsa(Pkcs11Uri.parse(uri), publicKey);
                    case "EC" -> new Ec(Pkcs11Uri.parse(uri), publicKey);
                    default -> throw new KeyException("PKCS #11 needs an RSA or EC certificate");
                };
        Pkcs11Module.sign(key, "SHA256", -1, new byte[1]);
        Security.addProvider(new Pkcs11Provider());
        return key;
    }

    Pkcs11Uri uri();

    PublicKey publicKey();

    @Override
    default String getAlgorithm() {
        return publicKey().getAlgorithm();
    }

    @Override
    default @Nullable String getFormat() {
        return null;
    }

    @Override
    default byte @Nullable [] getEncoded() {
        return null;
    }

    /** Exposes the modulus, by whose length TLS implementations select a signature scheme. */
    record Rsa(Pkcs11Uri uri, PublicKey publicKey) implements Pkcs11Key, RSAKey {
        @Override
        public @Nullable AlgorithmParameterSpec getParams() {
            return null;
        }

        @Override
        public BigInteger getModulus() {
            return ((RSAKey) publicKey).getModulus();
        }
    }

    /** Exposes the curve, for the same purpose. */
    record Ec(Pkcs11Uri uri, PublicKey publicKey) implements Pkcs11Key, ECKey {
        @Override
        public ECParameterSpec getParams() {
            return ((ECKey) publicKey).getParams();
        }
    }
}
