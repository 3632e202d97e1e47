package io.quorate.checks;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;

import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** An authority that signs certificates, made of the JDK's keytool. */
final class Certificates {
    private static final String PASSWORD = "password";

    private final Path folder;
    private final Path store;

    Certificates(Path folder) throws Exception {
        this.folder = folder;
        this.store = folder.resolve("keys.p12");
        generate("ca", "CN=ca", "-ext", "bc:c");
        Files.write(authority(), keytool("-exportcert", "-rfc", "-alias", "ca"));
    }

    /** The certificate that is trusted by all that trust this authority. */
    String ca() {
        return authority().toString();
    }

    /** Options by which a JVM trusts this authority. */
    String jvmOptions() {
        return "-Djavax.net.ssl.trustStore=%s -Djavax.net.ssl.trustStorePassword=%s"
                .formatted(store, PASSWORD);
    }

    private Path authority() {
        return folder.resolve("ca.pem");
    }

    /**
     * Makes {@link #certificate} and {@link #key} of this name, good for 127.0.0.1, with the usages
     * that the manual of Kubernetes gives them.
     */
    void issue(String name) throws Exception {
        issue(name, "CN=" + name);
    }

    /** As above, with another subject, which may name nobody: {@code O=clients}. */
    void issue(String name, String subject) throws Exception {
        issue(name, subject, "serverAuth,clientAuth");
    }

    /** As the first, for clients of the JDK, which insist on one more usage. */
    void issueForJdk(String name) throws Exception {
        issue(name, "CN=" + name, "serverAuth,clientAuth", "digitalSignature");
    }

    /** As above, with other purposes. */
    void issue(String name, String subject, String purposes) throws Exception {
        issue(name, subject, purposes, "keyEncipherment,dataEncipherment");
    }

    /** As the first, but good for this domain and for no other host. */
    void issueFor(String domain, String name) throws Exception {
        issue(name, "CN=" + name, "serverAuth,clientAuth", "digitalSignature", "dns:" + domain);
    }

    private void issue(String name, String subject, String purposes, String usages)
            throws Exception {
        issue(name, subject, purposes, usages, "ip:127.0.0.1,dns:localhost");
    }

    /** Issues a certificate for DNS names that keytool's own syntax rejects. */
    void issueForNames(String name, String... hosts) throws Exception {
        StringBuilder names = new StringBuilder();
        for (String host : hosts) {
            String hex = HexFormat.of().formatHex(host.getBytes(StandardCharsets.US_ASCII));
            names.append("82%02x%s".formatted(host.length(), hex));
        }
        sign(name, "CN=" + name, "-ext", "2.5.29.17=30%02x%s".formatted(names.length() / 2, names));
    }

    /** Issues a certificate for localhost that expired yesterday. */
    void issueExpired(String name) throws Exception {
        sign(name, "CN=" + name, "-startdate", "-3d", "-ext", "san=ip:127.0.0.1,dns:localhost");
    }

    private void issue(String name, String subject, String purposes, String usages, String hosts)
            throws Exception {
        sign(
                name,
                subject,
                "-ext",
                "ku=" + usages,
                "-ext",
                "eku=" + purposes,
                "-ext",
                "san=" + hosts);
    }

    private void sign(String name, String subject, String... options) throws Exception {
        generate(name, subject);
        Path request = folder.resolve(name + ".csr");
        Files.write(request, keytool("-certreq", "-alias", name));
        List<String> words = new ArrayList<>(List.of("-gencert", "-rfc", "-alias", "ca"));
        words.addAll(List.of("-infile", request.toString(), "-validity", "2"));
        words.addAll(List.of(options));
        Files.write(Path.of(certificate(name)), keytool(words.toArray(String[]::new)));
        KeyStore keys = KeyStore.getInstance("PKCS12");
        try (InputStream in = Files.newInputStream(store)) {
            keys.load(in, PASSWORD.toCharArray());
        }
        byte[] key = keys.getKey(name, PASSWORD.toCharArray()).getEncoded();
        String lines = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(key);
        Files.writeString(
                Path.of(key(name)),
                "-----BEGIN PRIVATE KEY-----\n" + lines + "\n-----END PRIVATE KEY-----\n");
    }

    String certificate(String name) {
        return folder.resolve(name + ".pem").toString();
    }

    String key(String name) {
        return folder.resolve(name + ".key").toString();
    }

    /** Trusts this authority and no other. */
    SSLContext trust() throws Exception {
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        try (InputStream in = Files.newInputStream(authority())) {
            var certificate = CertificateFactory.getInstance("X.509").generateCertificate(in);
            trusted.setCertificateEntry("ca", certificate);
        }
        TrustManagerFactory managers =
                TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        managers.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, managers.getTrustManagers(), null);
        return context;
    }

    private void generate(String name, String subject, String... more) throws Exception {
        List<String> words = new ArrayList<>();
        words.addAll(List.of("-genkeypair", "-alias", name, "-dname", subject));
        words.addAll(List.of("-keyalg", "EC", "-groupname", "secp256r1", "-validity", "2"));
        words.addAll(List.of(more));
        keytool(words.toArray(String[]::new));
    }

    private byte[] keytool(String... words) throws Exception {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        command.addAll(List.of(words));
        command.addAll(List.of("-keystore", store.toString(), "-storetype", "PKCS12"));
        command.addAll(List.of("-storepass", PASSWORD));
        Path errors = folder.resolve("keytool.log");
        Process process = new ProcessBuilder(command).redirectError(errors.toFile()).start();
        byte[] output = process.getInputStream().readAllBytes();
        if (process.waitFor() == 0) return output;
        throw new IOException(command + ": " + new String(output) + Files.readString(errors));
    }
}
