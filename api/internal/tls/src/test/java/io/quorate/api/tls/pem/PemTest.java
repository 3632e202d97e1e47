package io.quorate.api.tls.pem;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.tls.TestDer;
import io.quorate.api.tls.x509.TestCertificateBuilder;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.RSAKeyGenParameterSpec;
import java.security.spec.RSAPublicKeySpec;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

final class PemTest {
    private static final PrivateKey RSA = TestCertificateBuilder.keys("RSA", 1024).getPrivate();
    private static final ECPrivateKey EC =
            (ECPrivateKey) TestCertificateBuilder.keys("EC", 256).getPrivate();
    private static final String CERTIFICATE =
            new TestCertificateBuilder("a").selfSign().certificatePem();

    @ParameterizedTest
    @ValueSource(
            strings = {"PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY", "ECDSA PRIVATE KEY"})
    void keyFormatIsDetectedWhateverTheLabel(String label) throws Exception {
        byte[] pkcs1 = Der.findField(RSA.getEncoded(), 4).orElseThrow();
        byte[] sec1 =
                Der.sequence(
                        TestDer.integer(BigInteger.ONE),
                        Der.octetString(EC.getS().toByteArray()),
                        Der.tagged(0xa0, TestDer.oid("1.2.840.10045.3.1.7")));

        assertArrayEquals(RSA.getEncoded(), parseKey(Pem.block(label, pkcs1)).getEncoded());
        assertArrayEquals(
                RSA.getEncoded(), parseKey(Pem.block(label, RSA.getEncoded())).getEncoded());
        assertEquals(EC.getS(), ((ECPrivateKey) parseKey(Pem.block(label, sec1))).getS());
        assertEquals(
                EC.getS(), ((ECPrivateKey) parseKey(Pem.block(label, EC.getEncoded()))).getS());
    }

    @Test
    void rsaKeyWithThreePrimesSigns() throws Exception {
        Random random = new Random(1);
        List<BigInteger> primes =
                Stream.generate(() -> BigInteger.probablePrime(400, random)).limit(3).toList();
        BigInteger n = primes.stream().reduce(BigInteger.ONE, BigInteger::multiply);
        BigInteger e = RSAKeyGenParameterSpec.F4;
        List<BigInteger> orders = primes.stream().map(p -> p.subtract(BigInteger.ONE)).toList();
        BigInteger d = e.modInverse(orders.stream().reduce(BigInteger.ONE, BigInteger::multiply));
        BigInteger p = primes.get(0);
        BigInteger q = primes.get(1);
        BigInteger r = primes.get(2);
        byte[] pkcs1 =
                Der.sequence(
                        integers(BigInteger.ONE, n, e, d, p, q),
                        integers(d.mod(orders.get(0)), d.mod(orders.get(1)), q.modInverse(p)),
                        Der.sequence(
                                Der.sequence(
                                        integers(
                                                r,
                                                d.mod(orders.get(2)),
                                                p.multiply(q).modInverse(r)))));

        Signature signature = Signature.getInstance("SHA256withRSA");
        signature.initSign(parseKey(Pem.block("RSA PRIVATE KEY", pkcs1)));
        byte[] signatureBytes = signature.sign();
        signature.initVerify(
                KeyFactory.getInstance("RSA").generatePublic(new RSAPublicKeySpec(n, e)));
        assertTrue(signature.verify(signatureBytes));
    }

    @Test
    void encryptedAndUnknownKeysHaveSpecificErrors() {
        String legacy =
                Pem.block("RSA PRIVATE KEY", new byte[32])
                        .replaceFirst(
                                "\n", "\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\n");
        for (String file : List.of(legacy, Pem.block("ENCRYPTED PRIVATE KEY", new byte[32]))) {
            assertEquals(
                    "key is encrypted; decrypt it with openssl pkey",
                    assertThrows(IOException.class, () -> parseKey(file)).getMessage());
        }
        for (byte[] der : List.of(new byte[0], new byte[] {0x30, 9}, Der.sequence())) {
            String file = Pem.block("EC PRIVATE KEY", der);
            String message = assertThrows(IOException.class, () -> parseKey(file)).getMessage();
            assertTrue(message.startsWith("tls: failed to parse private key"), message);
        }
    }

    @Test
    void commentedOutCertificateIsIgnored() {
        assertEquals(0, countCertificates(CERTIFICATE.replaceAll("(?m)^", "# ")));
        assertEquals(0, countCertificates("#" + CERTIFICATE));
    }

    @Test
    void malformedBlocksAreSkipped() {
        String invalid = "-----BEGIN CERTIFICATE-----\nA\n-----END CERTIFICATE-----\n";
        String unfinished = "-----BEGIN CERTIFICATE-----\nAAAA\n";
        assertEquals(1, countCertificates(invalid + unfinished + CERTIFICATE));
    }

    @Test
    void certificatesAreFoundAmongTextHeadersAndWindowsLineEndings() {
        assertEquals(
                2, countCertificates("subject=a\n" + CERTIFICATE + "\nsubject=b\n" + CERTIFICATE));
        assertEquals(1, countCertificates("\ufeff" + CERTIFICATE.replace("\n", " \r\n")));
        assertEquals(1, countCertificates(CERTIFICATE.replaceFirst("\n", "\nComment: ours\n\n")));
        assertEquals(
                1,
                countCertificates(CERTIFICATE.replace("CERTIFICATE", "X509 CERTIFICATE").strip()));
    }

    private static byte[] integers(BigInteger... values) {
        var out = new ByteArrayOutputStream();
        for (BigInteger value : values) out.writeBytes(TestDer.integer(value));
        return out.toByteArray();
    }

    private static PrivateKey parseKey(String file) throws Exception {
        return Pem.privateKey("key", file.getBytes(StandardCharsets.UTF_8));
    }

    /** Counts the certificates in a file, and asserts that each equals {@link #CERTIFICATE}. */
    private static int countCertificates(String file) {
        List<byte[]> certificates = Pem.encodedCertificates(file.getBytes(StandardCharsets.UTF_8));
        for (byte[] der : certificates) assertEquals(CERTIFICATE, Pem.block("CERTIFICATE", der));
        return certificates.size();
    }
}
