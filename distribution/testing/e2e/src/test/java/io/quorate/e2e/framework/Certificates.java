package io.quorate.e2e.framework;

import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** A certificate authority for tests. It writes certificates and P-256 keys as PEM files. */
public final class Certificates {
    private static final String TRUST_STORE_PASSWORD = "password";
    private static final X500Name ISSUER = new X500Name("CN=ca");
    private static final Duration VALIDITY = Duration.ofDays(2);

    /** Only the JDK's provider accepts these without {@code digitalSignature}. */
    private static final int ENCIPHERMENT =
            KeyUsage.keyEncipherment
                    | KeyUsage.dataEncipherment
                    | (Binaries.CRYPTO_PLUGIN.equals("jdk") ? 0 : KeyUsage.digitalSignature);

    private static final Map<String, KeyPurposeId> EXTENDED_KEY_USAGES =
            Map.of(
                    "serverAuth",
                    KeyPurposeId.id_kp_serverAuth,
                    "clientAuth",
                    KeyPurposeId.id_kp_clientAuth);
    private static final GeneralName[] LOOPBACK_NAMES = {
        new GeneralName(GeneralName.iPAddress, "127.0.0.1"), dnsName("localhost")
    };

    private final Path directory;
    private final Path trustStoreFile;
    private final KeyPair issuerKeyPair = generateKeyPair();

    public Certificates(Path directory) throws Exception {
        this.directory = directory;
        this.trustStoreFile = directory.resolve("trust.p12");
        var builder = certificateBuilder(ISSUER, issuerKeyPair, Instant.now());
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
        writePem(caFile(), "CERTIFICATE", signAndEncode(builder));
        try (OutputStream out = Files.newOutputStream(trustStoreFile)) {
            trustStore().store(out, TRUST_STORE_PASSWORD.toCharArray());
        }
    }

    /** Returns the path of the CA certificate. */
    public String ca() {
        return caFile().toString();
    }

    /** Returns JVM options that make a JVM trust this CA. */
    public String jvmOptions() {
        return "-Djavax.net.ssl.trustStore=%s -Djavax.net.ssl.trustStorePassword=%s"
                .formatted(trustStoreFile, TRUST_STORE_PASSWORD);
    }

    private Path caFile() {
        return directory.resolve("ca.pem");
    }

    /**
     * Issues a {@link #certificate} and {@link #key} for 127.0.0.1 and localhost, with the key
     * usages from the Kubernetes documentation.
     */
    public void issue(String name) throws Exception {
        issue(name, "CN=" + name);
    }

    /**
     * Issues a certificate with a custom subject, which may lack a Common Name, such as {@code
     * O=clients}.
     */
    public void issue(String name, String subject) throws Exception {
        issue(name, subject, "serverAuth,clientAuth");
    }

    /**
     * Issues a certificate with the {@code digitalSignature} key usage, which JDK clients require.
     */
    public void issueForJdk(String name) throws Exception {
        issue(
                name,
                "CN=" + name,
                "serverAuth,clientAuth",
                KeyUsage.digitalSignature,
                LOOPBACK_NAMES);
    }

    /** Issues a certificate with a custom subject and extended key usages. */
    public void issue(String name, String subject, String extendedKeyUsages) throws Exception {
        issue(name, subject, extendedKeyUsages, ENCIPHERMENT, LOOPBACK_NAMES);
    }

    /** Issues a certificate that is valid only for this domain. */
    public void issueForDomain(String domain, String name) throws Exception {
        issue(
                name,
                "CN=" + name,
                "serverAuth,clientAuth",
                KeyUsage.digitalSignature,
                dnsName(domain));
    }

    /** Issues a certificate for these DNS names, which need not be valid host names. */
    public void issueForDnsNames(String name, String... hosts) throws Exception {
        GeneralName[] names =
                Stream.of(hosts).map(Certificates::dnsName).toArray(GeneralName[]::new);
        writeCertificateAndKey(name, "CN=" + name, Instant.now(), names);
    }

    /** Issues a certificate for these IP addresses. */
    public void issueForAddresses(String name, List<String> addresses) throws Exception {
        GeneralName[] names =
                addresses.stream()
                        .map(address -> new GeneralName(GeneralName.iPAddress, address))
                        .toArray(GeneralName[]::new);
        writeCertificateAndKey(name, "CN=" + name, Instant.now(), names);
    }

    /** Issues a certificate for localhost that expired yesterday. */
    public void issueExpired(String name) throws Exception {
        writeCertificateAndKey(
                name, "CN=" + name, Instant.now().minus(Duration.ofDays(3)), LOOPBACK_NAMES);
    }

    /** Writes a revocation list with the certificate of this name, and returns its path. */
    public String revoke(String name) throws Exception {
        X509Certificate certificate;
        try (InputStream in = Files.newInputStream(Path.of(certificate(name)))) {
            certificate =
                    (X509Certificate)
                            CertificateFactory.getInstance("X.509").generateCertificate(in);
        }
        Date now = Date.from(Instant.now());
        var list =
                new X509v2CRLBuilder(ISSUER, now)
                        .addCRLEntry(certificate.getSerialNumber(), now, CRLReason.keyCompromise);
        return Files.write(directory.resolve(name + ".crl"), list.build(signer()).getEncoded())
                .toString();
    }

    private void issue(
            String name,
            String subject,
            String extendedKeyUsages,
            int keyUsages,
            GeneralName... hosts)
            throws Exception {
        KeyPurposeId[] purposeIds =
                Stream.of(extendedKeyUsages.split(","))
                        .map(EXTENDED_KEY_USAGES::get)
                        .toArray(KeyPurposeId[]::new);
        writeCertificateAndKey(
                name,
                subject,
                Instant.now(),
                hosts,
                Extension.create(Extension.keyUsage, false, new KeyUsage(keyUsages)),
                Extension.create(
                        Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposeIds)));
    }

    private void writeCertificateAndKey(
            String name,
            String subject,
            Instant notBefore,
            GeneralName[] hosts,
            Extension... extensions)
            throws Exception {
        KeyPair keyPair = generateKeyPair();
        var builder = certificateBuilder(new X500Name(subject), keyPair, notBefore);
        builder.addExtension(
                Extension.authorityKeyIdentifier,
                false,
                new JcaX509ExtensionUtils()
                        .createAuthorityKeyIdentifier(issuerKeyPair.getPublic()));
        builder.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(hosts));
        for (Extension extension : extensions) builder.addExtension(extension);
        writePem(Path.of(certificate(name)), "CERTIFICATE", signAndEncode(builder));
        writePem(Path.of(key(name)), "PRIVATE KEY", keyPair.getPrivate().getEncoded());
    }

    /** Returns the path of the certificate that was issued under this name. */
    public String certificate(String name) {
        return directory.resolve(name + ".pem").toString();
    }

    /** Returns the path of the private key that was issued under this name. */
    public String key(String name) {
        return directory.resolve(name + ".key").toString();
    }

    /** Returns an SSL context that trusts only this CA. */
    public SSLContext clientSslContext() throws Exception {
        TrustManagerFactory trustManagerFactory =
                TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trustManagerFactory.init(trustStore());
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trustManagerFactory.getTrustManagers(), null);
        return context;
    }

    private KeyStore trustStore() throws Exception {
        KeyStore trustStore = KeyStore.getInstance("PKCS12");
        trustStore.load(null, null);
        try (InputStream in = Files.newInputStream(caFile())) {
            var certificate = CertificateFactory.getInstance("X.509").generateCertificate(in);
            trustStore.setCertificateEntry("ca", certificate);
        }
        return trustStore;
    }

    private static X509v3CertificateBuilder certificateBuilder(
            X500Name subject, KeyPair keyPair, Instant notBefore) throws Exception {
        return new JcaX509v3CertificateBuilder(
                        ISSUER,
                        BigInteger.valueOf(ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE)),
                        Date.from(notBefore),
                        Date.from(notBefore.plus(VALIDITY)),
                        subject,
                        keyPair.getPublic())
                .addExtension(
                        Extension.subjectKeyIdentifier,
                        false,
                        new JcaX509ExtensionUtils()
                                .createSubjectKeyIdentifier(keyPair.getPublic()));
    }

    private byte[] signAndEncode(X509v3CertificateBuilder builder) throws Exception {
        return builder.build(signer()).getEncoded();
    }

    private ContentSigner signer() throws Exception {
        return new JcaContentSignerBuilder("SHA384withECDSA").build(issuerKeyPair.getPrivate());
    }

    private static KeyPair generateKeyPair() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        return generator.generateKeyPair();
    }

    private static GeneralName dnsName(String host) {
        return new GeneralName(GeneralName.dNSName, host);
    }

    private static void writePem(Path file, String type, byte[] der) throws IOException {
        try (var pem = new PemWriter(Files.newBufferedWriter(file))) {
            pem.writeObject(new PemObject(type, der));
        }
    }
}
