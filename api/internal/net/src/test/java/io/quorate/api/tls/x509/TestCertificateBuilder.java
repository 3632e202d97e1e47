package io.quorate.api.tls.x509;

import io.quorate.api.tls.TestDer;
import io.quorate.api.tls.pem.Der;
import io.quorate.api.tls.pem.Pem;

import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Builds test certificates, including deliberately invalid ones. */
public final class TestCertificateBuilder {
    static final int DIGITAL_SIGNATURE = 0x80;
    static final int KEY_ENCIPHERMENT = 0x20;
    static final int DATA_ENCIPHERMENT = 0x10;
    public static final int CERT_SIGN = 0x04;
    static final int CRL_SIGN = 0x02;

    public static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
    static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";

    private static final byte[] ASN1_NULL = {5, 0};
    private static final Map<String, byte[]> SIGNATURE_ALGORITHM_IDS =
            Map.ofEntries(
                    rsaAlgorithmEntry("MD5withRSA", 4),
                    rsaAlgorithmEntry("SHA1withRSA", 5),
                    rsaAlgorithmEntry("SHA256withRSA", 11),
                    rsaAlgorithmEntry("SHA224withRSA", 14),
                    ecdsaAlgorithmEntry("SHA1withECDSA", "1"),
                    ecdsaAlgorithmEntry("SHA256withECDSA", "3.2"),
                    Map.entry("Ed25519", Der.sequence(TestDer.oid("1.3.101.112"))));

    private static int nextSerial = 0x1000;

    private final String name;
    private final List<byte[]> extensions = new ArrayList<>();
    private byte[] subject;
    private KeyPair keys;
    private String algorithm = "";
    private int saltBytes;
    private int version = 3;
    private BigInteger serial = BigInteger.valueOf(nextSerial++);
    private int notBeforeDays = -1;
    private int notAfterDays = 9;

    /** A signed certificate with its key pair and its encoded subject name. */
    public record IssuedCertificate(byte[] name, KeyPair keys, byte[] der) {
        public String certificatePem() {
            return Pem.block("CERTIFICATE", der);
        }

        String keyPem() {
            return Pem.block("PRIVATE KEY", keys.getPrivate().getEncoded());
        }
    }

    public TestCertificateBuilder(String name) {
        this.name = name;
        this.subject =
                Der.sequence(
                        TestDer.set(
                                Der.sequence(TestDer.oid("2.5.4.3"), TestDer.utf8String(name))));
    }

    /** Sets the relative distinguished names of the subject. The default is a common name. */
    public TestCertificateBuilder subject(byte[]... relativeNames) {
        subject = Der.sequence(relativeNames);
        return this;
    }

    private static Map.Entry<String, byte[]> rsaAlgorithmEntry(String name, int number) {
        return Map.entry(
                name, Der.sequence(TestDer.oid("1.2.840.113549.1.1." + number), ASN1_NULL));
    }

    private static Map.Entry<String, byte[]> ecdsaAlgorithmEntry(String name, String number) {
        return Map.entry(name, Der.sequence(TestDer.oid("1.2.840.10045.4." + number)));
    }

    public static KeyPair keys(String algorithm, int bits) {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
            if (bits > 0) generator.initialize(bits);
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    /** Sets the key pair. The default is a new P-256 key. */
    TestCertificateBuilder keys(KeyPair keyPair) {
        keys = keyPair;
        return this;
    }

    /** Sets the signature algorithm. The default uses SHA-256. */
    TestCertificateBuilder signatureAlgorithm(String signatureAlgorithm) {
        algorithm = signatureAlgorithm;
        return this;
    }

    /** Signs with RSASSA-PSS, SHA-256 and the given salt length. */
    TestCertificateBuilder pss(int saltLength) {
        saltBytes = saltLength;
        return signatureAlgorithm("RSASSA-PSS");
    }

    TestCertificateBuilder version(int number) {
        version = number;
        return this;
    }

    TestCertificateBuilder serial(long number) {
        serial = BigInteger.valueOf(number);
        return this;
    }

    /** Sets the validity period, in days relative to now. */
    TestCertificateBuilder validDays(int from, int to) {
        notBeforeDays = from;
        notAfterDays = to;
        return this;
    }

    public TestCertificateBuilder extension(String oid, boolean critical, byte[] value) {
        byte[] octets = Der.octetString(value);
        extensions.add(
                critical
                        ? Der.sequence(TestDer.oid(oid), TestDer.booleanTrue(), octets)
                        : Der.sequence(TestDer.oid(oid), octets));
        return this;
    }

    /** Marks the certificate as a CA. */
    TestCertificateBuilder ca() {
        return extension("2.5.29.19", true, Der.sequence(TestDer.booleanTrue()));
    }

    /** Marks the certificate as a CA with a path length constraint. */
    public TestCertificateBuilder ca(int maxPathLength) {
        byte[] length = TestDer.integer(BigInteger.valueOf(maxPathLength));
        return extension("2.5.29.19", true, Der.sequence(TestDer.booleanTrue(), length));
    }

    public TestCertificateBuilder keyUsage(int bits) {
        return extension(
                "2.5.29.15", true, TestDer.bitString(Integer.numberOfTrailingZeros(bits), bits));
    }

    public TestCertificateBuilder extendedKeyUsage(String... oids) {
        List<byte[]> encodedValues = new ArrayList<>();
        for (String oid : oids) encodedValues.add(TestDer.oid(oid));
        return extension("2.5.29.37", false, Der.sequence(encodedValues.toArray(byte[][]::new)));
    }

    /** Adds DNS names and IP addresses as subject alternative names. */
    public TestCertificateBuilder hosts(String... hosts) {
        List<byte[]> encodedValues = new ArrayList<>();
        for (String host : hosts) {
            encodedValues.add(HostNameMatcher.isAddress(host) ? ipAddress(host) : dnsName(host));
        }
        return extension("2.5.29.17", false, Der.sequence(encodedValues.toArray(byte[][]::new)));
    }

    public static byte[] dnsName(String name) {
        return Der.tagged(0x82, name.getBytes());
    }

    private static byte[] ipAddress(String literal) {
        try {
            return Der.tagged(0x87, InetAddress.getByName(literal).getAddress());
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    /** Adds name constraints with the given permitted subtrees. */
    public TestCertificateBuilder permittedSubtrees(byte[]... names) {
        return extension("2.5.29.30", true, Der.sequence(subtrees(0xa0, names)));
    }

    /** Adds name constraints with the given excluded subtrees. */
    TestCertificateBuilder excludedSubtrees(byte[]... names) {
        return extension("2.5.29.30", true, Der.sequence(subtrees(0xa1, names)));
    }

    private static byte[] subtrees(int tag, byte[]... names) {
        List<byte[]> encodedValues = new ArrayList<>();
        for (byte[] name : names) encodedValues.add(Der.sequence(name));
        return Der.tagged(tag, encodedValues.toArray(byte[][]::new));
    }

    public IssuedCertificate selfSign() {
        if (keys == null) keys = keys("EC", 256);
        return signWith(new IssuedCertificate(subject, keys, new byte[0]));
    }

    IssuedCertificate signWith(IssuedCertificate issuer) {
        if (keys == null) keys = keys("EC", 256);
        try {
            byte[] algorithmIdentifier = signatureAlgorithmIdentifier(issuer.keys);
            ZonedDateTime now = ZonedDateTime.now();
            byte[] content =
                    Der.sequence(
                            version == 1
                                    ? new byte[0]
                                    : Der.tagged(
                                            0xa0, TestDer.integer(BigInteger.valueOf(version - 1))),
                            TestDer.integer(serial),
                            algorithmIdentifier,
                            issuer.name,
                            Der.sequence(
                                    TestDer.time(now.plusDays(notBeforeDays)),
                                    TestDer.time(now.plusDays(notAfterDays))),
                            subject,
                            keys.getPublic().getEncoded(),
                            extensions.isEmpty()
                                    ? new byte[0]
                                    : Der.tagged(
                                            0xa3, Der.sequence(extensions.toArray(byte[][]::new))));
            Signature signature = Signature.getInstance(algorithm);
            if (saltBytes > 0) signature.setParameter(pssParameters());
            signature.initSign(issuer.keys.getPrivate());
            signature.update(content);
            byte[] der =
                    Der.sequence(content, algorithmIdentifier, Der.bitString(signature.sign()));
            return new IssuedCertificate(subject, keys, der);
        } catch (GeneralSecurityException | IOException e) {
            throw new AssertionError(name, e);
        }
    }

    private byte[] signatureAlgorithmIdentifier(KeyPair signer)
            throws GeneralSecurityException, IOException {
        if (algorithm.isEmpty()) {
            algorithm =
                    switch (signer.getPrivate().getAlgorithm()) {
                        case "RSA" -> "SHA256withRSA";
                        case "EC" -> "SHA256withECDSA";
                        default -> "Ed25519";
                    };
        }
        if (saltBytes == 0) return SIGNATURE_ALGORITHM_IDS.get(algorithm);
        AlgorithmParameters parameters = AlgorithmParameters.getInstance("RSASSA-PSS");
        parameters.init(pssParameters());
        return Der.sequence(TestDer.oid("1.2.840.113549.1.1.10"), parameters.getEncoded());
    }

    private PSSParameterSpec pssParameters() {
        return new PSSParameterSpec("SHA-256", "MGF1", MGF1ParameterSpec.SHA256, saltBytes, 1);
    }
}
