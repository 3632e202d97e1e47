package io.quorate.api.tls;

import io.quorate.api.tls.pem.Der;
import io.quorate.api.tls.pem.Pem;
import io.quorate.api.tls.x509.HostNameMatcher;

import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.spec.ECGenParameterSpec;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A CA for tests that issues and revokes certificates. */
final class TestCertificateAuthority {
    private static final byte[] SIGNATURE_ALGORITHM_ID =
            Der.sequence(TestDer.oid("1.2.840.10045.4.3.2"));

    private final Path directory;
    private final KeyPair caKeyPair = generateKeyPair();
    private final byte[] issuerName;
    private int nextSerial = 0xab00;

    TestCertificateAuthority(Path directory) throws Exception {
        this.directory = directory;
        this.issuerName = distinguishedName("test authority");
        byte[] basicConstraints =
                Der.sequence(
                        TestDer.oid("2.5.29.19"),
                        TestDer.booleanTrue(),
                        Der.octetString(Der.sequence(TestDer.booleanTrue())));
        byte[] der = certificate(issuerName, caKeyPair, basicConstraints);
        Files.writeString(certificate(), Pem.block("CERTIFICATE", der));
    }

    /** Returns the CA certificate file. */
    Path certificate() {
        return directory.resolve("ca.pem");
    }

    /**
     * Issues a certificate and writes it and its key to {@code <baseName>.pem} and {@code
     * <baseName>.key}.
     *
     * @param hosts DNS names and IP addresses; may be empty
     */
    TlsConfig issue(String baseName, String commonName, String... hosts) throws Exception {
        KeyPair keyPair = generateKeyPair();
        List<byte[]> names = new ArrayList<>();
        for (String host : hosts) {
            names.add(
                    HostNameMatcher.isAddress(host)
                            ? Der.tagged(0x87, InetAddress.getByName(host).getAddress())
                            : Der.tagged(0x82, host.getBytes()));
        }
        byte[] subjectAltNames = Der.octetString(Der.sequence(names.toArray(byte[][]::new)));
        byte[][] extensions =
                hosts.length == 0
                        ? new byte[0][]
                        : new byte[][] {Der.sequence(TestDer.oid("2.5.29.17"), subjectAltNames)};
        Path certificate = directory.resolve(baseName + ".pem");
        byte[] der = certificate(distinguishedName(commonName), keyPair, extensions);
        Files.writeString(certificate, Pem.block("CERTIFICATE", der));
        Path key = directory.resolve(baseName + ".key");
        Files.writeString(key, Pem.block("PRIVATE KEY", keyPair.getPrivate().getEncoded()));
        return new TlsConfig(
                Optional.of(certificate),
                Optional.of(key),
                Optional.empty(),
                Optional.empty(),
                Optional.of(certificate()),
                true,
                Optional.empty(),
                List.of(),
                List.of(),
                false,
                false);
    }

    /** Writes a DER-encoded CRL (RFC 5280 §5.1) that revokes the given certificates. */
    Path writeCrl(TlsConfig... revokedConfigs) throws Exception {
        ZonedDateTime now = ZonedDateTime.now();
        List<byte[]> entries = new ArrayList<>();
        for (TlsConfig config : revokedConfigs) {
            BigInteger serialNumber =
                    Pem.certificates(config.certificate().get()).getFirst().getSerialNumber();
            entries.add(Der.sequence(TestDer.integer(serialNumber), TestDer.time(now)));
        }
        byte[] revokedEntries =
                entries.isEmpty() ? new byte[0] : Der.sequence(entries.toArray(byte[][]::new));
        byte[] tbsCertList =
                Der.sequence(
                        TestDer.integer(BigInteger.ONE),
                        SIGNATURE_ALGORITHM_ID,
                        issuerName,
                        TestDer.time(now),
                        TestDer.time(now.plusDays(1)),
                        revokedEntries);
        Path file = directory.resolve("crl.der");
        Files.write(file, sign(tbsCertList));
        return file;
    }

    private byte[] certificate(byte[] subject, KeyPair keyPair, byte[]... extensions)
            throws GeneralSecurityException {
        ZonedDateTime now = ZonedDateTime.now();
        return sign(
                Der.sequence(
                        Der.tagged(0xa0, TestDer.integer(BigInteger.TWO)),
                        TestDer.integer(BigInteger.valueOf(nextSerial++)),
                        SIGNATURE_ALGORITHM_ID,
                        issuerName,
                        Der.sequence(
                                TestDer.time(now.minusHours(1)), TestDer.time(now.plusDays(2))),
                        subject,
                        keyPair.getPublic().getEncoded(),
                        extensions.length == 0
                                ? new byte[0]
                                : Der.tagged(0xa3, Der.sequence(extensions))));
    }

    private byte[] sign(byte[] content) throws GeneralSecurityException {
        Signature signature = Signature.getInstance("SHA256withECDSA");
        signature.initSign(caKeyPair.getPrivate());
        signature.update(content);
        return Der.sequence(content, SIGNATURE_ALGORITHM_ID, Der.bitString(signature.sign()));
    }

    private static byte[] distinguishedName(String commonName) {
        return Der.sequence(
                TestDer.set(Der.sequence(TestDer.oid("2.5.4.3"), TestDer.utf8String(commonName))));
    }

    private static KeyPair generateKeyPair() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        return generator.generateKeyPair();
    }
}
