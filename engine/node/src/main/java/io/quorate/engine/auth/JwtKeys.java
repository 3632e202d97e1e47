package io.quorate.engine.auth;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.ECDSAVerifier;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.MACVerifier;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.crypto.RSASSAVerifier;
import com.nimbusds.jose.crypto.opts.AllowWeakRSAKey;
import com.nimbusds.jose.util.Base64URL;

import io.quorate.api.tls.pem.Pem;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.ECKey;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.EdECKey;
import java.security.interfaces.RSAKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.NamedParameterSpec;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;

/**
 * The keys for signing and verifying JWTs. Signing needs the private key. The public key is derived
 * from it if not given. Thread-safe.
 */
final class JwtKeys {
    private static final String PRIVATE_KEY_LABEL = "the priv-key of --auth-token";
    private static final String PUBLIC_KEY_LABEL = "the pub-key of --auth-token";

    /** The shortest secret that Nimbus accepts for HS512, and the block size of SHA-256. */
    private static final int PADDED_SECRET_BYTES = 64;

    private final JWSHeader header;
    private final Optional<JWSSigner> signer;
    private final JWSVerifier verifier;

    private JwtKeys(JwtAlgorithm algorithm, Optional<JWSSigner> signer, JWSVerifier verifier) {
        this.header =
                new JWSHeader.Builder(JWSAlgorithm.parse(algorithm.jwsName))
                        .type(JOSEObjectType.JWT)
                        // Keeps etcd's field order.
                        .parsedBase64URL(
                                Base64URL.encode(
                                        "{\"alg\":\"" + algorithm.jwsName + "\",\"typ\":\"JWT\"}"))
                        .build();
        this.signer = signer;
        this.verifier = verifier;
    }

    /**
     * Parses and validates the keys.
     *
     * @param privateKey PEM, or the raw secret for HMAC; may be empty
     * @param publicKey PEM; may be empty
     * @throws IllegalArgumentException if there is no key, a key does not suit the algorithm, or
     *     the keys do not match; with etcd's message where it has one
     */
    static JwtKeys of(JwtAlgorithm algorithm, byte[] privateKey, byte[] publicKey) {
        try {
            return algorithm.family == JwtAlgorithm.Family.HMAC
                    ? fromSecret(algorithm, privateKey)
                    : fromKeyPair(algorithm, privateKey, publicKey);
        } catch (IOException | GeneralSecurityException | JOSEException | AssertionError e) {
            // The FIPS module reports a key that is not approved with an AssertionError.
            throw new IllegalArgumentException("auth: " + e.getMessage(), e);
        }
    }

    private static JwtKeys fromSecret(JwtAlgorithm algorithm, byte[] secret) throws JOSEException {
        if (secret.length == 0) {
            throw new IllegalArgumentException("auth: missing key data");
        }
        // etcd accepts secrets of any length. HMAC pads short keys with zeros (RFC 2104,
        // section 2), so padding them here does not change the signature.
        byte[] paddedSecret = Arrays.copyOf(secret, Math.max(secret.length, PADDED_SECRET_BYTES));
        return new JwtKeys(
                algorithm, Optional.of(new MACSigner(paddedSecret)), new MACVerifier(paddedSecret));
    }

    private static JwtKeys fromKeyPair(JwtAlgorithm algorithm, byte[] privateKey, byte[] publicKey)
            throws IOException, GeneralSecurityException, JOSEException {
        if (privateKey.length == 0 && publicKey.length == 0) {
            throw new IllegalArgumentException("auth: missing key data");
        }
        PublicKey verificationKey =
                publicKey.length > 0
                        ? requireKeyType(
                                algorithm,
                                PUBLIC_KEY_LABEL,
                                Pem.publicKey(PUBLIC_KEY_LABEL, publicKey))
                        : requireKeyType(algorithm, PRIVATE_KEY_LABEL, derivePublicKey(privateKey));
        if (privateKey.length == 0) {
            return new JwtKeys(algorithm, Optional.empty(), verifier(verificationKey));
        }
        PrivateKey signingKey =
                requireKeyType(
                        algorithm,
                        PRIVATE_KEY_LABEL,
                        Pem.privateKey(PRIVATE_KEY_LABEL, privateKey));
        JwtKeys keys =
                new JwtKeys(algorithm, Optional.of(signer(signingKey)), verifier(verificationKey));
        if (!keys.verify(keys.sign(new Payload("{}")))) {
            throw new IllegalArgumentException("auth: public and private keys don't match");
        }
        return keys;
    }

    private static PublicKey derivePublicKey(byte[] privateKey)
            throws IOException, GeneralSecurityException {
        return Pem.derivePublicKey(PRIVATE_KEY_LABEL, privateKey)
                .orElseThrow(() ->
                        new IOException(
                                PRIVATE_KEY_LABEL
                                        + " does not include its public key; extract it with"
                                        + " openssl pkey -in KEY -pubout -out PUB, and add"
                                        + " pub-key=PUB"));
    }

    private static <K extends Key> K requireKeyType(JwtAlgorithm algorithm, String keyLabel, K key)
            throws GeneralSecurityException {
        boolean matches =
                switch (algorithm.family) {
                    case RSA, RSA_PSS -> key instanceof RSAKey;
                    case EC ->
                            key instanceof ECKey ec
                                    && ec.getParams().getOrder().bitLength() == algorithm.curveBits;
                    case ED ->
                            key instanceof EdECKey ed
                                    && ed.getParams()
                                            .getName()
                                            .equals(NamedParameterSpec.ED25519.getName());
                    case HMAC -> false;
                };
        if (!matches) {
            throw new GeneralSecurityException(
                    keyLabel + " is not a valid key for " + algorithm.jwsName);
        }
        return key;
    }

    private static JWSSigner signer(PrivateKey key) throws JOSEException {
        return switch (key) {
            case ECPrivateKey ec -> new ECDSASigner(ec);
            case EdECKey _ -> new Ed25519Jws.Signer(key);
            // etcd accepts RSA keys below 2048 bits.
            default -> new RSASSASigner(key, Set.of(AllowWeakRSAKey.getInstance()));
        };
    }

    private static JWSVerifier verifier(PublicKey key) throws JOSEException {
        return switch (key) {
            case ECPublicKey ec -> new ECDSAVerifier(ec);
            case RSAPublicKey rsa -> new RSASSAVerifier(rsa);
            default -> new Ed25519Jws.Verifier(key);
        };
    }

    /** Returns the configured algorithm, the only one that tokens may use. */
    JWSAlgorithm algorithm() {
        return header.getAlgorithm();
    }

    boolean canSign() {
        return signer.isPresent();
    }

    /** Signs a payload. Requires {@link #canSign}. */
    JWSObject sign(Payload payload) {
        JWSObject token = new JWSObject(header, payload);
        try {
            token.sign(signer.orElseThrow());
        } catch (JOSEException e) {
            throw new IllegalStateException("the key of --auth-token cannot sign", e);
        }
        return token;
    }

    /** Returns whether the token has a valid signature of the configured algorithm. */
    boolean verify(JWSObject token) {
        try {
            return token.getHeader().getAlgorithm().equals(algorithm()) && token.verify(verifier);
        } catch (JOSEException malformedSignature) {
            return false;
        }
    }
}
