package io.quorate.testing;

import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralNamesBuilder;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;

import java.io.IOException;
import java.io.OutputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * A certificate authority for tests. It writes certificates and P-256 keys as PEM files. Issuing a
 * certificate under a name again replaces its files. Thread-safe for different names.
 */
public final class Certificates {
    private static final String STORE_PASSWORD = "password";
    private static final X500Name ISSUER = new X500Name("CN=ca");
    private static final Duration VALIDITY = Duration.ofDays(2);

    private static final String CRYPTO_PLUGIN = System.getProperty("crypto.plugin", "jdk");

    /** Only the JDK's provider accepts these without {@code digitalSignature}. */
    private static final int ENCIPHERMENT =
            KeyUsage.keyEncipherment
                    | KeyUsage.dataEncipherment
                    | (CRYPTO_PLUGIN.equals("jdk") ? 0 : KeyUsage.digitalSignature);

    private static final Map<String, KeyPurposeId> EXTENDED_KEY_USAGES =
            Map.of(
                    "serverAuth",
                    KeyPurposeId.id_kp_serverAuth,
                    "clientAuth",
                    KeyPurposeId.id_kp_clientAuth);
    private static final String[] LOOPBACK_NAMES = {"127.0.0.1", "localhost"};

    private final Path directory;
    private final KeyPair issuerKeyPair = generateKeyPair();
    private final Map<String, Issued> issued = new ConcurrentHashMap<>();
    private final X509Certificate issuer;

    private record Issued(X509Certificate certificate, PrivateKey key) {}

    /** Creates a CA that writes its files to an existing directory. */
    public Certificates(Path directory) throws Exception {
        this.directory = directory;
        var builder = certificateBuilder(ISSUER, issuerKeyPair, Instant.now());
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
        this.issuer = sign(builder);
        writePem(caFile(), "CERTIFICATE", issuer.getEncoded());
    }

    /** Returns the path of the CA certificate. */
    public Path caFile() {
        return directory.resolve("ca.pem");
    }

    /** Returns {@link #caFile} as an argument for a command. */
    public String ca() {
        return caFile().toString();
    }

    /** Writes a trust store, and returns JVM options that make a JVM trust this CA. */
    public String jvmOptions() throws Exception {
        Path file = directory.resolve("trust.p12");
        try (OutputStream out = Files.newOutputStream(file)) {
            trustStore().store(out, STORE_PASSWORD.toCharArray());
        }
        return "-Djavax.net.ssl.trustStore=%s -Djavax.net.ssl.trustStorePassword=%s"
                .formatted(file, STORE_PASSWORD);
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
        issue(name, "CN=" + name, "serverAuth,clientAuth", KeyUsage.digitalSignature, domain);
    }

    /**
     * Issues a certificate that does not restrict the use of its key.
     *
     * @param hosts IP addresses and DNS names, which need not be valid host names; may be empty
     */
    public void issueForHosts(String name, String subject, String... hosts) throws Exception {
        writeCertificateAndKey(name, subject, Instant.now(), hosts);
    }

    /** Issues a certificate for these DNS names, which need not be valid host names. */
    public void issueForDnsNames(String name, String... hosts) throws Exception {
        issueForHosts(name, "CN=" + name, hosts);
    }

    /** Issues a certificate for these IP addresses. */
    public void issueForAddresses(String name, List<String> addresses) throws Exception {
        issueForHosts(name, "CN=" + name, addresses.toArray(String[]::new));
    }

    /** Issues a certificate for localhost that expired yesterday. */
    public void issueExpired(String name) throws Exception {
        writeCertificateAndKey(
                name, "CN=" + name, Instant.now().minus(Duration.ofDays(3)), LOOPBACK_NAMES);
    }

    /**
     * Writes a DER-encoded revocation list with the certificates of these names, and returns its
     * path. Each list of names has its own file.
     */
    public String revoke(String... names) throws Exception {
        Instant now = Instant.now();
        var list = new X509v2CRLBuilder(ISSUER, Date.from(now));
        list.setNextUpdate(Date.from(now.plus(VALIDITY)));
        for (String name : names) {
            BigInteger serial = issued.get(name).certificate.getSerialNumber();
            list.addCRLEntry(serial, Date.from(now), CRLReason.keyCompromise);
        }
        Path file = directory.resolve("list-" + String.join("-", names) + ".crl");
        return Files.write(file, list.build(signer()).getEncoded()).toString();
    }

    private void issue(
            String name, String subject, String extendedKeyUsages, int keyUsages, String... hosts)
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
            String name, String subject, Instant notBefore, String[] hosts, Extension... extensions)
            throws Exception {
        KeyPair keyPair = generateKeyPair();
        var builder = certificateBuilder(new X500Name(subject), keyPair, notBefore);
        builder.addExtension(
                Extension.authorityKeyIdentifier,
                false,
                new JcaX509ExtensionUtils()
                        .createAuthorityKeyIdentifier(issuerKeyPair.getPublic()));
        if (hosts.length > 0) {
            builder.addExtension(Extension.subjectAlternativeName, false, alternativeNames(hosts));
        }
        for (Extension extension : extensions) builder.addExtension(extension);
        X509Certificate certificate = sign(builder);
        issued.put(name, new Issued(certificate, keyPair.getPrivate()));
        writePem(Path.of(certificate(name)), "CERTIFICATE", certificate.getEncoded());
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
        return createSslContext(new KeyManager[0]);
    }

    /**
     * Returns an SSL context that presents the certificate of this name, and trusts only this CA.
     */
    public SSLContext sslContext(String name) throws Exception {
        char[] password = STORE_PASSWORD.toCharArray();
        Issued own = issued.get(name);
        KeyStore store = trustStore();
        store.setKeyEntry("own", own.key, password, new X509Certificate[] {own.certificate});
        var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, password);
        return createSslContext(keys.getKeyManagers());
    }

    private SSLContext createSslContext(KeyManager[] keys) throws Exception {
        var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trustStore());
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys, trust.getTrustManagers(), null);
        return context;
    }

    private KeyStore trustStore() throws Exception {
        KeyStore trustStore = KeyStore.getInstance("PKCS12");
        trustStore.load(null, null);
        trustStore.setCertificateEntry("ca", issuer);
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

    private X509Certificate sign(X509v3CertificateBuilder builder) throws Exception {
        return new JcaX509CertificateConverter().getCertificate(builder.build(signer()));
    }

    private ContentSigner signer() throws Exception {
        return new JcaContentSignerBuilder("SHA384withECDSA").build(issuerKeyPair.getPrivate());
    }

    private static KeyPair generateKeyPair() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        return generator.generateKeyPair();
    }

    private static GeneralNames alternativeNames(String[] hosts) {
        var names = new GeneralNamesBuilder();
        for (String host : hosts) {
            int type = IPAddress.isValid(host) ? GeneralName.iPAddress : GeneralName.dNSName;
            names.addName(new GeneralName(type, host));
        }
        return names.build();
    }

    private static void writePem(Path file, String type, byte[] der) throws IOException {
        try (var pem = new PemWriter(Files.newBufferedWriter(file))) {
            pem.writeObject(new PemObject(type, der));
        }
    }
}
