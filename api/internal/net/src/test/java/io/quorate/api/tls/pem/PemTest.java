package io.quorate.api.tls.pem;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.tls.SelfSignedCertificates;
import io.quorate.api.tls.TestDer;
import io.quorate.api.tls.x509.TestCertificateBuilder;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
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
    private static final PrivateKey RSA_KEY = TestCertificateBuilder.keys("RSA", 1024).getPrivate();
    private static final ECPrivateKey EC_KEY =
            (ECPrivateKey) TestCertificateBuilder.keys("EC", 256).getPrivate();
    private static final String CERTIFICATE_PEM =
            new TestCertificateBuilder("a").selfSign().certificatePem();

    @ParameterizedTest
    @ValueSource(
            strings = {"PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY", "ECDSA PRIVATE KEY"})
    void keyFormatIsDetectedRegardlessOfLabel(String label) throws Exception {
        byte[] pkcs1 = Der.findFieldContent(RSA_KEY.getEncoded(), 4).orElseThrow();
        byte[] sec1 =
                Der.sequence(
                        TestDer.integer(BigInteger.ONE),
                        Der.octetString(EC_KEY.getS().toByteArray()),
                        Der.tagged(0xa0, TestDer.oid("1.2.840.10045.3.1.7")));

        assertArrayEquals(RSA_KEY.getEncoded(), parseKey(Pem.block(label, pkcs1)).getEncoded());
        assertArrayEquals(
                RSA_KEY.getEncoded(),
                parseKey(Pem.block(label, RSA_KEY.getEncoded())).getEncoded());
        assertEquals(EC_KEY.getS(), ((ECPrivateKey) parseKey(Pem.block(label, sec1))).getS());
        assertEquals(
                EC_KEY.getS(),
                ((ECPrivateKey) parseKey(Pem.block(label, EC_KEY.getEncoded()))).getS());
    }

    @Test
    void threePrimeRsaKeyProducesValidSignature() throws Exception {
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
                        encodeIntegers(BigInteger.ONE, n, e, d, p, q),
                        encodeIntegers(d.mod(orders.get(0)), d.mod(orders.get(1)), q.modInverse(p)),
                        Der.sequence(
                                Der.sequence(
                                        encodeIntegers(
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
        String legacyEncryptedPem =
                Pem.block("RSA PRIVATE KEY", new byte[32])
                        .replaceFirst(
                                "\n", "\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\n");
        for (String file :
                List.of(legacyEncryptedPem, Pem.block("ENCRYPTED PRIVATE KEY", new byte[32]))) {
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
        assertEquals(0, countCertificates(CERTIFICATE_PEM.replaceAll("(?m)^", "# ")));
        assertEquals(0, countCertificates("#" + CERTIFICATE_PEM));
    }

    @Test
    void malformedBlocksAreSkipped() {
        String invalidBlock = "-----BEGIN CERTIFICATE-----\nA\n-----END CERTIFICATE-----\n";
        String unterminatedBlock = "-----BEGIN CERTIFICATE-----\nAAAA\n";
        assertEquals(1, countCertificates(invalidBlock + unterminatedBlock + CERTIFICATE_PEM));
    }

    @Test
    void damagedCertificateOfABundleIsReported(@TempDir Path directory) throws Exception {
        Path name = Path.of("bundle.pem");
        var files = SelfSignedCertificates.loadOrGenerate(directory, List.of("a"), 1);
        String good = Files.readString(files.certificate());
        for (String damaged :
                List.of(
                        good.replaceFirst("\nM", "\n!"),
                        good.substring(0, good.length() / 2),
                        good.substring(1),
                        good.replace("-----", "\u2014"),
                        good.indent(2))) {
            byte[] bundle = (good + damaged).getBytes(StandardCharsets.UTF_8);
            var failure = assertThrows(IOException.class, () -> Pem.certificates(name, bundle));
            assertTrue(failure.getMessage().startsWith("bundle.pem "), failure.getMessage());
        }
        String bundle = "\ufeff" + good + "\ufeff" + good + good.replaceAll("(?m)^", "# ");
        assertEquals(2, Pem.certificates(name, bundle.getBytes(StandardCharsets.UTF_8)).size());
    }

    @Test
    void certificatesAreFoundAmongTextHeadersAndWindowsLineEndings() {
        assertEquals(
                2,
                countCertificates(
                        "subject=a\n" + CERTIFICATE_PEM + "\nsubject=b\n" + CERTIFICATE_PEM));
        assertEquals(1, countCertificates("\ufeff" + CERTIFICATE_PEM.replace("\n", " \r\n")));
        assertEquals(
                1, countCertificates(CERTIFICATE_PEM.replaceFirst("\n", "\nComment: test\n\n")));
        assertEquals(
                1,
                countCertificates(
                        CERTIFICATE_PEM.replace("CERTIFICATE", "X509 CERTIFICATE").strip()));
    }

    private static byte[] encodeIntegers(BigInteger... values) {
        var out = new ByteArrayOutputStream();
        for (BigInteger value : values) out.writeBytes(TestDer.integer(value));
        return out.toByteArray();
    }

    private static PrivateKey parseKey(String file) throws Exception {
        return Pem.privateKey("key", file.getBytes(StandardCharsets.UTF_8));
    }

    /** Counts the certificates in a file, and asserts that each equals {@link #CERTIFICATE_PEM}. */
    private static int countCertificates(String file) {
        List<byte[]> certificates = Pem.encodedCertificates(file.getBytes(StandardCharsets.UTF_8));
        for (byte[] der : certificates) {
            assertEquals(CERTIFICATE_PEM, Pem.block("CERTIFICATE", der));
        }
        return certificates.size();
    }
}
