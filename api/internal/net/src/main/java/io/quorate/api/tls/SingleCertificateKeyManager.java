package io.quorate.api.tls;

import io.quorate.api.tls.pem.Pem;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.math.BigInteger;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.interfaces.RSAPublicKey;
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
     * Loads a certificate chain and its key.
     *
     * @throws IOException if a file cannot be read
     * @throws GeneralSecurityException if either is invalid, or the key does not match the
     *     certificate
     */
    static SingleCertificateKeyManager read(Path certificate, Path key)
            throws IOException, GeneralSecurityException {
        return of(Pem.certificates(certificate), Pem.privateKey(key));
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

    static boolean isMatchingKeyPair(PublicKey publicKey, PrivateKey privateKey)
            throws GeneralSecurityException {
        if (!keyType(publicKey.getAlgorithm()).equals(keyType(privateKey.getAlgorithm()))) {
            return false;
        }
        if (publicKey instanceof RSAPublicKey rsaPublic
                && privateKey instanceof RSAPrivateCrtKey rsaPrivate) {
            return isMatchingRsaKeyPair(rsaPublic, rsaPrivate);
        }
        byte[] challenge = {1};
        Signature signature = Signature.getInstance(signatureAlgorithm(privateKey));
        signature.initSign(privateKey);
        signature.update(challenge);
        byte[] signatureBytes = signature.sign();
        signature.initVerify(publicKey);
        signature.update(challenge);
        return signature.verify(signatureBytes);
    }

    /**
     * Checks the relations of RFC 8017, section 3.2. A signature would cost a new JVM about 100 ms.
     */
    private static boolean isMatchingRsaKeyPair(RSAPublicKey publicKey, RSAPrivateCrtKey key) {
        BigInteger e = key.getPublicExponent();
        BigInteger p = key.getPrimeP();
        BigInteger q = key.getPrimeQ();
        return publicKey.getModulus().equals(key.getModulus())
                && publicKey.getPublicExponent().equals(e)
                && p.multiply(q).equals(key.getModulus())
                && areInverses(e, key.getPrimeExponentP(), p.subtract(BigInteger.ONE))
                && areInverses(e, key.getPrimeExponentQ(), q.subtract(BigInteger.ONE))
                && areInverses(q, key.getCrtCoefficient(), p);
    }

    private static boolean areInverses(BigInteger a, BigInteger b, BigInteger modulus) {
        return modulus.signum() > 0 && a.multiply(b).mod(modulus).equals(BigInteger.ONE);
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
        for (String type : keyTypes) {
            // EC_RSA denotes an EC key whose certificate was signed with RSA. Bouncy Castle asks
            // for ECDHE_ECDSA in TLS 1.2, and for EC/secp256r1 in TLS 1.3.
            String name = type.replace("ECDHE_", "").replace("ECDSA", "EC").replace('/', '_');
            if (keyType(name).equals(localKeyType) || name.startsWith(localKeyType + "_")) {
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
