package io.quorate.engine.pkcs11;

import org.jspecify.annotations.Nullable;

import java.math.BigInteger;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.ECKey;
import java.security.interfaces.RSAKey;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.ECParameterSpec;

/** A private key in a PKCS #11 token. It can only sign, and is not serializable. Thread-safe. */
@SuppressWarnings("serial")
sealed interface Pkcs11Key extends PrivateKey {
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
