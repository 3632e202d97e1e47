package io.quorate.api.tls.pem;

import static org.junit.jupiter.api.Assertions.assertFalse;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.tls.TestDer;
import io.quorate.api.tls.x509.ChainVerifier;
import io.quorate.api.tls.x509.CommonName;
import io.quorate.api.tls.x509.HostNameMatcher;
import io.quorate.api.tls.x509.NameConstraints;
import io.quorate.api.tls.x509.SignatureAlgorithms;
import io.quorate.api.tls.x509.TestCertificateBuilder;
import io.quorate.fuzz.FuzzTarget;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.util.List;

/** Fuzz targets for PEM, DER and certificate validation. */
class TlsFuzzTest {
    @FuzzTarget(allowedExceptions = {IOException.class, GeneralSecurityException.class})
    void certificate(byte[] input) throws IOException, GeneralSecurityException {
        byte[] file = Pem.block("CERTIFICATE", input).getBytes(UTF_8);
        X509Certificate certificate = Pem.certificates(Path.of("a.pem"), file).getFirst();
        List<X509Certificate> chain = List.of(certificate);
        CommonName.of(certificate);
        SignatureAlgorithms.findError(certificate);
        HostNameMatcher.findMismatch(certificate, List.of("192.0.2.2", "b.example.org"));
        NameConstraints.of(certificate).checkNames(chain);
        new ChainVerifier(chain, ChainVerifier.Usage.SERVER, certificate.getNotBefore().toInstant())
                .verify(chain, List.of("a.example.com"));
    }

    static List<byte[]> certificateSeeds() {
        byte[] names =
                Der.sequence(
                        TestCertificateBuilder.dnsName("*.example.com"),
                        Der.tagged(0x81, "a@example.com".getBytes(UTF_8)),
                        Der.tagged(0x86, "https://a.example.com/".getBytes(UTF_8)),
                        Der.tagged(0x87, new byte[] {10, 0, 0, 1}));
        byte[] network = Der.tagged(0x87, new byte[] {10, 0, 0, 0, -1, 0, 0, 0});
        TestCertificateBuilder builder =
                new TestCertificateBuilder("a")
                        .ca(1)
                        .keyUsage(TestCertificateBuilder.CERT_SIGN)
                        .extendedKeyUsage(TestCertificateBuilder.SERVER_AUTH);
        builder.extension("2.5.29.17", false, names)
                .permittedSubtrees(TestCertificateBuilder.dnsName("example.com"), network);
        return List.of(
                builder.selfSign().der(),
                new TestCertificateBuilder("b").hosts("a.example.com").selfSign().der());
    }

    /** The input is a PEM file, or the DER encoding of a key if it starts with a sequence. */
    @FuzzTarget(allowedExceptions = {IOException.class, GeneralSecurityException.class})
    void key(byte[] input) throws IOException, GeneralSecurityException {
        boolean isDer = input.length > 0 && input[0] == 0x30;
        byte[] file = isDer ? Pem.block("PRIVATE KEY", input).getBytes(UTF_8) : input;
        if (new String(file, ISO_8859_1).contains("PUBLIC")) Pem.publicKey("a.pem", file);
        else Pem.derivePublicKey("a.pem", file);
    }

    static List<byte[]> keySeeds() throws IOException {
        KeyPair ecKeyPair = TestCertificateBuilder.keys("EC", 256);
        byte[] rsaPkcs8 = TestCertificateBuilder.keys("RSA", 1024).getPrivate().getEncoded();
        byte[] sec1 =
                Der.sequence(
                        new byte[] {2, 1, 1},
                        Der.octetString(new byte[] {1}),
                        Der.tagged(0xa0, TestDer.oid("1.2.840.10045.3.1.7")),
                        Der.tagged(
                                0xa1,
                                Der.tagged(
                                        3,
                                        Der.findFieldContent(ecKeyPair.getPublic().getEncoded(), 3)
                                                .orElseThrow())));
        return List.of(
                rsaPkcs8,
                Der.findFieldContent(rsaPkcs8, 4).orElseThrow(),
                sec1,
                TestCertificateBuilder.keys("Ed25519", 0).getPrivate().getEncoded(),
                Pem.block("PRIVATE KEY", ecKeyPair.getPrivate().getEncoded()).getBytes(UTF_8),
                Pem.block("PUBLIC KEY", ecKeyPair.getPublic().getEncoded()).getBytes(UTF_8));
    }

    @FuzzTarget(allowedExceptions = IOException.class)
    void revocationLists(byte[] input) throws IOException {
        var _ = RevocationLists.split(input);
    }

    static List<byte[]> revocationListsSeeds() {
        byte[] list = Der.sequence(TestDer.oid("1.2.3"), Der.bitString(new byte[128]));
        return List.of(list, Pem.block("X509 CRL", list).repeat(2).getBytes(UTF_8));
    }

    /** The input is the content of an {@code EncryptedPrivateKeyInfo}. */
    @FuzzTarget(
            allowedExceptions = {
                IOException.class,
                GeneralSecurityException.class,
                IndexOutOfBoundsException.class
            })
    void encryptedKey(byte[] input) throws IOException, GeneralSecurityException {
        var unused = new Pbes2(Der.fields(input));
    }

    static List<byte[]> encryptedKeySeeds() throws IOException {
        byte[] block = Der.octetString(new byte[16]);
        byte[] prf = Der.sequence(TestDer.oid("1.2.840.113549.2.9"));
        byte[] kdf =
                Der.sequence(
                        TestDer.oid("1.2.840.113549.1.5.12"),
                        Der.sequence(block, new byte[] {2, 2, 8, 0}, prf));
        byte[] cipher = Der.sequence(TestDer.oid("2.16.840.1.101.3.4.1.42"), block);
        byte[] scheme =
                Der.sequence(TestDer.oid("1.2.840.113549.1.5.13"), Der.sequence(kdf, cipher));
        return List.of(Der.fields(Der.sequence(scheme, block)).getFirst().content());
    }

    @Test
    void nameWithManyLabelsDoesNotOverflowTheStack() throws GeneralSecurityException {
        byte[] names = Der.sequence(TestCertificateBuilder.dnsName("a.".repeat(10_000) + "a"));
        byte[] der =
                new TestCertificateBuilder("a")
                        .extension("2.5.29.17", false, names)
                        .selfSign()
                        .der();
        assertFalse(HostNameMatcher.matchesHost(Pem.certificate(der), "a.example.com"));
    }
}
