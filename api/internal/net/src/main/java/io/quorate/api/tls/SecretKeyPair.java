package io.quorate.api.tls;

import static java.math.BigInteger.ONE;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.quorate.api.tls.pem.Der;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECFieldFp;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.ECPrivateKeySpec;
import java.security.spec.ECPublicKeySpec;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Supplier;

import javax.crypto.KeyAgreement;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.security.auth.x500.X500Principal;

/**
 * Derives a P-256 key pair and a self-signed certificate from a shared secret (ADR 56). Members of
 * all releases must derive the same key, so the parameters never change. Thread-safe.
 */
final class SecretKeyPair implements KeySource {
    private static final byte[] SALT = "quorate peer TLS key, version 1".getBytes(US_ASCII);
    private static final int ITERATIONS = 1000;

    /** 64 bits more than the key, which makes the bias negligible (FIPS 186-5, A.2.1). */
    private static final int DERIVED_BITS = 320;

    private static final byte[] ECDSA_WITH_SHA256 =
            HexFormat.of().parseHex("300a06082a8648ce3d040302");

    private final Supplier<byte[]> secrets;
    private volatile @Nullable Derived latest;

    private record Derived(byte[] secret, SingleCertificateKeyManager keyManager) {}

    /** Creates a key pair that follows the current value of a secret. */
    SecretKeyPair(Supplier<byte[]> secrets) {
        this.secrets = secrets;
    }

    @Override
    public SingleCertificateKeyManager currentKeyManager() throws GeneralSecurityException {
        byte[] secret = secrets.get();
        Derived derived = latest;
        if (derived == null || !MessageDigest.isEqual(secret, derived.secret)) {
            derived = new Derived(secret, derive(secret));
            latest = derived;
        }
        return derived.keyManager;
    }

    private static SingleCertificateKeyManager derive(byte[] secret)
            throws GeneralSecurityException {
        var parameters = AlgorithmParameters.getInstance("EC");
        parameters.init(new ECGenParameterSpec("secp256r1"));
        ECParameterSpec curve = parameters.getParameterSpec(ECParameterSpec.class);
        // Providers encode other characters differently.
        char[] password = HexFormat.of().formatHex(secret).toCharArray();
        byte[] bits =
                SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                        .generateSecret(new PBEKeySpec(password, SALT, ITERATIONS, DERIVED_BITS))
                        .getEncoded();
        BigInteger scalar = new BigInteger(1, bits).mod(curve.getOrder().subtract(ONE)).add(ONE);
        PrivateKey key =
                KeyFactory.getInstance("EC").generatePrivate(new ECPrivateKeySpec(scalar, curve));
        return SingleCertificateKeyManager.of(List.of(certify(publicKey(key, curve), key)), key);
    }

    /**
     * The JCA cannot compute a public key. But ECDH with the generator yields its x coordinate, and
     * a signature tells which of the two points with that coordinate it is.
     */
    private static PublicKey publicKey(PrivateKey key, ECParameterSpec curve)
            throws GeneralSecurityException {
        KeyAgreement agreement = KeyAgreement.getInstance("ECDH");
        agreement.init(key);
        agreement.doPhase(toKey(curve.getGenerator(), curve), true);
        var x = new BigInteger(1, agreement.generateSecret());
        BigInteger p = ((ECFieldFp) curve.getCurve().getField()).getP();
        BigInteger square =
                x.pow(3).add(curve.getCurve().getA().multiply(x)).add(curve.getCurve().getB());
        // This is a square root, because p is 3 modulo 4.
        BigInteger y = square.modPow(p.add(ONE).shiftRight(2), p);
        PublicKey first = toKey(new ECPoint(x, y), curve);
        return SingleCertificateKeyManager.isMatchingKeyPair(first, key)
                ? first
                : toKey(new ECPoint(x, p.subtract(y)), curve);
    }

    private static PublicKey toKey(ECPoint point, ECParameterSpec curve)
            throws GeneralSecurityException {
        return KeyFactory.getInstance("EC").generatePublic(new ECPublicKeySpec(point, curve));
    }

    /** Returns a version 1 certificate that never expires (RFC 5280, section 4.1). */
    private static X509Certificate certify(PublicKey publicKey, PrivateKey key)
            throws GeneralSecurityException {
        byte[] serialNumber = Der.tagged(2, new byte[] {1});
        byte[] name = new X500Principal("CN=Quorate membership secret").getEncoded();
        byte[] validity =
                Der.sequence(
                        Der.tagged(0x17, "700101000000Z".getBytes(US_ASCII)),
                        Der.tagged(0x18, "99991231235959Z".getBytes(US_ASCII)));
        byte[] body =
                Der.sequence(
                        serialNumber,
                        ECDSA_WITH_SHA256,
                        name,
                        validity,
                        name,
                        publicKey.getEncoded());
        Signature signer = Signature.getInstance("SHA256withECDSA");
        signer.initSign(key);
        signer.update(body);
        byte[] der = Der.sequence(body, ECDSA_WITH_SHA256, Der.bitString(signer.sign()));
        return (X509Certificate)
                CertificateFactory.getInstance("X.509")
                        .generateCertificate(new ByteArrayInputStream(der));
    }
}
