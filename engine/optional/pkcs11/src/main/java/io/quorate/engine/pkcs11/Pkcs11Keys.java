package io.quorate.engine.pkcs11;

import io.quorate.api.optional.TokenKeys;

import java.security.GeneralSecurityException;
import java.security.KeyException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Security;

/** Provides the keys in PKCS #11 tokens to the TLS code. Thread-safe. */
public final class Pkcs11Keys implements TokenKeys {
    @Override
    public PrivateKey load(String uri, PublicKey publicKey) throws GeneralSecurityException {
        Pkcs11Key key =
                switch (publicKey.getAlgorithm()) {
                    case "RSA" -> new Pkcs11Key.Rsa(Pkcs11Uri.parse(uri), publicKey);
                    case "EC" -> new Pkcs11Key.Ec(Pkcs11Uri.parse(uri), publicKey);
                    default -> throw new KeyException("PKCS #11 needs an RSA or EC certificate");
                };
        Pkcs11Module.sign(key, SignatureRequest.TRIAL);
        Security.addProvider(new Pkcs11Provider());
        return key;
    }
}
