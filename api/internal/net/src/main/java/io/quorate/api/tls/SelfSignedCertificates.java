package io.quorate.api.tls;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.Platform;
import io.quorate.api.optional.CertificateGenerator;
import io.quorate.api.optional.OptionalModules;
import io.quorate.api.tls.pem.Pem;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;

/**
 * Generates self-signed certificates for {@code --auto-tls} and {@code --peer-auto-tls}: a P-521 EC
 * key, the organization {@code etcd}, and the listen hosts as subject alternative names.
 */
public final class SelfSignedCertificates {
    private static final System.Logger LOG = LogFields.logger("io.quorate.api.tls");

    private static final String MODULE = "engine/auto-tls";
    private static final Duration YEAR = Duration.ofDays(365);

    private SelfSignedCertificates() {}

    /** The paths of a certificate and its key. */
    public record CertificateFiles(Path certificate, Path key) {}

    /**
     * Returns {@code cert.pem} and {@code key.pem} in a directory, generating them if necessary.
     * Existing files are reused even if the certificate has expired. An interrupted call leaves no
     * certificate, so the next call generates a new pair.
     *
     * @param hosts host names and IP addresses, IPv6 without brackets
     * @param years the validity of a new certificate
     * @throws IllegalArgumentException if {@code years} is less than 1
     * @throws io.quorate.api.common.ConfigException if the generator is needed and absent
     * @throws IOException if the files cannot be written
     */
    public static CertificateFiles loadOrGenerate(Path directory, List<String> hosts, long years)
            throws IOException, GeneralSecurityException {
        if (years < 1) {
            throw new IllegalArgumentException(
                    "selfSignedCertValidity is invalid,it should be greater than 0");
        }
        Path absoluteDirectory = directory.toAbsolutePath();
        CertificateFiles files =
                new CertificateFiles(
                        absoluteDirectory.resolve("cert.pem"),
                        absoluteDirectory.resolve("key.pem"));
        if (hasContent(files.certificate()) && hasContent(files.key())) return files;
        var generator =
                OptionalModules.load(
                        CertificateGenerator.class, MODULE, "--auto-tls or --peer-auto-tls");
        DurableFiles.createDirectories(absoluteDirectory, Platform.ownerOnlyDirectory());
        // The certificate is written last, and an old certificate must never be paired with the new
        // key.
        if (Files.deleteIfExists(files.certificate())) {
            DurableFiles.syncDirectory(absoluteDirectory);
        }
        ZonedDateTime notBefore = ZonedDateTime.now();
        ZonedDateTime notAfter = notBefore.plus(YEAR.multipliedBy(years));
        LOG.log(
                WARNING,
                "automatically generate certificates",
                Map.of("certificate-validity-bound-not-after", notAfter.toInstant().toString()));
        byte[] certificate =
                generator.createCertificate(hosts, notBefore.toInstant(), notAfter.toInstant());
        writeFile(
                files.key(),
                "rw-------",
                Pem.block("EC PRIVATE KEY", generator.encodePrivateKey()));
        writeFile(files.certificate(), "rw-r--r--", Pem.block("CERTIFICATE", certificate));
        LOG.log(INFO, "created cert file", Map.of("path", files.certificate().toString()));
        LOG.log(INFO, "created key file", Map.of("path", files.key().toString()));
        return files;
    }

    private static void writeFile(Path file, String permissions, String text) throws IOException {
        DurableFiles.write(
                file, text.getBytes(StandardCharsets.US_ASCII), Platform.mode(permissions));
    }

    private static boolean hasContent(Path file) throws IOException {
        return Files.exists(file) && Files.size(file) > 0;
    }
}
