package io.quorate.api.tls;

import static io.quorate.api.tls.SingleCertificateKeyManager.isMatchingKeyPair;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.RSAPrivateCrtKeySpec;

/** Tests the check that a private key belongs to a certificate's public key. */
final class SingleCertificateKeyManagerTest {
    @ParameterizedTest
    @CsvSource({"RSA, 1024", "EC, 256", "EdDSA, 255"})
    void privateKeyMatchesOnlyItsOwnPublicKey(String algorithm, int bits) throws Exception {
        KeyPair pair = generate(algorithm, bits);
        assertTrue(isMatchingKeyPair(pair.getPublic(), pair.getPrivate()));
        assertFalse(isMatchingKeyPair(generate(algorithm, bits).getPublic(), pair.getPrivate()));
    }

    /** Omits the private exponent, which is not used for signing. */
    @Test
    void rsaKeyWithACorruptFieldDoesNotMatch() throws Exception {
        KeyPair pair = generate("RSA", 1024);
        var key = (RSAPrivateCrtKey) pair.getPrivate();
        BigInteger[] fields = {
            key.getModulus(),
            key.getPublicExponent(),
            key.getPrimeP(),
            key.getPrimeQ(),
            key.getPrimeExponentP(),
            key.getPrimeExponentQ(),
            key.getCrtCoefficient()
        };
        assertTrue(isMatchingKeyPair(pair.getPublic(), withFields(key, fields)));
        for (int i = 0; i < fields.length; i++) {
            BigInteger[] corrupt = fields.clone();
            corrupt[i] = fields[i].flipBit(1);
            assertFalse(
                    isMatchingKeyPair(pair.getPublic(), withFields(key, corrupt)), "field " + i);
        }
    }

    private static PrivateKey withFields(RSAPrivateCrtKey key, BigInteger[] f)
            throws GeneralSecurityException {
        var spec =
                new RSAPrivateCrtKeySpec(
                        f[0], f[1], key.getPrivateExponent(), f[2], f[3], f[4], f[5], f[6]);
        return KeyFactory.getInstance("RSA").generatePrivate(spec);
    }

    private static KeyPair generate(String algorithm, int bits) throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
        generator.initialize(bits);
        return generator.generateKeyPair();
    }
}
