package io.quorate.api.tls;

import org.jspecify.annotations.Nullable;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECKey;
import java.util.List;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;

/**
 * A key manager that presents one certificate to every peer that requests one, as Go does. The
 * JDK's key managers present a certificate only if the peer lists its issuer.
 */
final class SingleCertificateKeyManager extends X509ExtendedKeyManager {
    private static final String ALIAS = "default";

    private final X509Certificate[] chain;
    private final PrivateKey key;

    private SingleCertificateKeyManager(X509Certificate[] chain, PrivateKey key) {
        this.chain = chain;
        this.key = key;
    }

    /**
     * Creates a key manager for a certificate chain and its key.
     *
     * @throws GeneralSecurityException if the key does not match the first certificate
     */
    static SingleCertificateKeyManager of(List<X509Certificate> chain, PrivateKey privateKey)
            throws GeneralSecurityException {
        if (!isMatchingKeyPair(chain.getFirst().getPublicKey(), privateKey)) {
            throw new GeneralSecurityException("tls: private key does not match public key");
        }
        return new SingleCertificateKeyManager(chain.toArray(X509Certificate[]::new), privateKey);
    }

    X509Certificate leaf() {
        return chain[0];
    }

    static boolean isMatchingKeyPair(PublicKey publicKey, PrivateKey privateKey)
            throws GeneralSecurityException {
        if (!keyType(publicKey.getAlgorithm()).equals(keyType(privateKey.getAlgorithm()))) {
            return false;
        }
        byte[] challenge = {1};
        // Two instances, because the keys may need different providers.
        Signature signer = Signature.getInstance(signatureAlgorithm(privateKey));
        Signature verifier = Signature.getInstance(signatureAlgorithm(privateKey));
        signer.initSign(privateKey);
        verifier.initVerify(publicKey);
        try {
            signer.update(challenge);
            verifier.update(challenge);
            return verifier.verify(signer.sign());
        } catch (SignatureException e) {
            // The private key is corrupt, or has another size.
            return false;
        }
    }

    private static String signatureAlgorithm(PrivateKey key) {
        return switch (keyType(key.getAlgorithm())) {
            case "RSA" -> "SHA256withRSA";
            case "EC" -> "SHA256withECDSA";
            default -> "EdDSA";
        };
    }

    private static String keyType(String algorithm) {
        return algorithm.startsWith("Ed") ? "EdDSA" : algorithm;
    }

    private @Nullable String chooseAlias(String... keyTypes) {
        String localKeyType = keyType(key.getAlgorithm());
        // BCJSSE names the key exchange in TLS 1.2, and the curve in TLS 1.3.
        List<String> otherNames = List.of("ECDHE_" + localKeyType);
        if (key instanceof ECKey ec) {
            int bits = ec.getParams().getCurve().getField().getFieldSize();
            otherNames = List.of("ECDHE_ECDSA", "EC/secp" + bits + "r1");
        }
        for (String type : keyTypes) {
            if (otherNames.contains(type)) return ALIAS;
            // EC_RSA denotes an EC key whose certificate was signed with RSA.
            if (keyType(type).equals(localKeyType) || type.startsWith(localKeyType + "_")) {
                return ALIAS;
            }
        }
        return null;
    }

    @Override
    public @Nullable String chooseClientAlias(
            String[] keyTypes, Principal[] issuers, Socket socket) {
        return chooseAlias(keyTypes);
    }

    @Override
    public @Nullable String chooseEngineClientAlias(
            String[] keyTypes, Principal[] issuers, SSLEngine engine) {
        return chooseAlias(keyTypes);
    }

    @Override
    public @Nullable String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
        return chooseAlias(keyType);
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
            String keyType, Principal[] issuers, SSLEngine engine) {
        return chooseAlias(keyType);
    }

    @Override
    public String[] getClientAliases(String keyType, Principal[] issuers) {
        return new String[] {ALIAS};
    }

    @Override
    public String[] getServerAliases(String keyType, Principal[] issuers) {
        return new String[] {ALIAS};
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
        return chain.clone();
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
        return key;
    }
}
