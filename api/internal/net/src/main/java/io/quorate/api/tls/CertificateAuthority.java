package io.quorate.api.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.Platform;
import io.quorate.api.tls.pem.Pem;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * The certificate authority (CA) of a cluster, which issues the certificates of its client port and
 * of its clients (ADR 59). Immutable.
 */
public final class CertificateAuthority {
    /** Lies in the past on every host, so that a wrong clock cannot postpone a certificate. */
    private static final Instant NOT_BEFORE = Instant.parse("2020-01-01T00:00:00Z");

    private static final Duration VALIDITY = Duration.ofDays(30 * 365);
    private static final int CERTIFICATE_SIGNING_BIT = 5;

    private final List<X509Certificate> trusted;
    private final X509Certificate certificate;
    private final PrivateKey key;

    private CertificateAuthority(
            List<X509Certificate> trusted, X509Certificate certificate, PrivateKey key) {
        this.trusted = List.copyOf(trusted);
        this.certificate = certificate;
        this.key = key;
    }

    /** Creates a CA with a new P-256 key, which is valid for 30 years. */
    public static CertificateAuthority create(Instant now) throws GeneralSecurityException {
        KeyPair keys = newKeys();
        // Verifiers find an issuer by its name, and an application may trust several clusters.
        String name = "Cluster CA " + HexFormat.of().toHexDigits(new SecureRandom().nextLong());
        X509Certificate certificate =
                CertificateEncoder.authority(name, keys, NOT_BEFORE, now.plus(VALIDITY));
        return new CertificateAuthority(List.of(certificate), certificate, keys.getPrivate());
    }

    /**
     * Reads a CA from PEM files.
     *
     * @param certificates the certificate of the key, and any others that clients should trust
     * @throws GeneralSecurityException if no certificate is that of a CA with this key
     */
    public static CertificateAuthority read(Path certificates, Path key)
            throws IOException, GeneralSecurityException {
        return of(
                Pem.certificates(certificates),
                Pem.privateKey(key),
                key + " is not the key of a CA certificate in " + certificates);
    }

    /** Parses the concatenation of {@link #certificatesPem} and {@link #keyPem}. */
    public static CertificateAuthority parse(String source, byte[] pem)
            throws IOException, GeneralSecurityException {
        List<X509Certificate> certificates = new ArrayList<>();
        for (byte[] der : Pem.encodedCertificates(pem)) certificates.add(Pem.certificate(der));
        return of(certificates, Pem.privateKey(source, pem), source + " has sent no usable CA");
    }

    private static CertificateAuthority of(
            List<X509Certificate> trusted, PrivateKey key, String error)
            throws GeneralSecurityException {
        for (X509Certificate candidate : trusted) {
            boolean[] usage = candidate.getKeyUsage();
            if (candidate.getBasicConstraints() >= 0
                    && (usage == null || usage[CERTIFICATE_SIGNING_BIT])
                    && SingleCertificateKeyManager.isMatchingKeyPair(
                            candidate.getPublicKey(), key)) {
                return new CertificateAuthority(trusted, candidate, key);
            }
        }
        throw new GeneralSecurityException(error);
    }

    /** Returns the certificates that clients and members trust. */
    public String certificatesPem() throws GeneralSecurityException {
        var pem = new StringBuilder();
        for (X509Certificate each : trusted) {
            pem.append(Pem.block("CERTIFICATE", each.getEncoded()));
        }
        return pem.toString();
    }

    /** Returns the private key, unencrypted. */
    public String keyPem() {
        return Pem.block("PRIVATE KEY", key.getEncoded());
    }

    /** Returns whether another CA has the same key. */
    public boolean isSameAs(CertificateAuthority other) {
        return isCertificateOf(other.certificate);
    }

    /** Returns whether a certificate has the key of this CA. */
    public boolean isCertificateOf(X509Certificate other) {
        return certificate.getPublicKey().equals(other.getPublicKey());
    }

    /** Returns when the CA expires, which no certificate outlasts. */
    public Instant notAfter() {
        return certificate.getNotAfter().toInstant();
    }

    /**
     * What a certificate is for.
     *
     * @param commonName the user name of a client
     * @param hosts the names and addresses of a server; empty for a client
     */
    public record Subject(String commonName, List<String> hosts) {}

    /**
     * Writes a certificate and its key, unless the files already hold one that is good enough. A
     * renewal keeps the key, so a process that reads both files never sees a mismatch.
     *
     * @param minNotAfter how long an existing certificate must be valid
     * @param notAfter when a new certificate expires, unless the CA expires earlier
     * @return whether a certificate was written
     */
    public boolean issue(
            Subject subject,
            Path certificateFile,
            Path keyFile,
            Instant minNotAfter,
            Instant notAfter)
            throws IOException, GeneralSecurityException {
        Optional<X509Certificate> existing = readPair(certificateFile, keyFile);
        KeyPair newKeys = newKeys();
        PublicKey publicKey =
                existing.map(X509Certificate::getPublicKey).orElse(newKeys.getPublic());
        X509Certificate issued =
                CertificateEncoder.leaf(
                        certificate,
                        key,
                        subject.commonName,
                        subject.hosts,
                        publicKey,
                        limit(notAfter));
        if (existing.isPresent() && isGoodEnough(existing.get(), issued, limit(minNotAfter))) {
            return false;
        }
        if (existing.isEmpty()) {
            DurableFiles.write(
                    keyFile,
                    Pem.block("PRIVATE KEY", newKeys.getPrivate().getEncoded()).getBytes(US_ASCII));
        }
        DurableFiles.write(
                certificateFile,
                Pem.block("CERTIFICATE", issued.getEncoded()).getBytes(US_ASCII),
                Platform.mode("rw-r--r--"));
        return true;
    }

    private Instant limit(Instant time) {
        return Collections.min(List.of(time, notAfter()));
    }

    private boolean isGoodEnough(
            X509Certificate existing, X509Certificate wanted, Instant minNotAfter) {
        String alternativeNames = "2.5.29.17";
        return hasIssued(existing)
                && existing.getSubjectX500Principal().equals(wanted.getSubjectX500Principal())
                && Arrays.equals(
                        existing.getExtensionValue(alternativeNames),
                        wanted.getExtensionValue(alternativeNames))
                && !existing.getNotAfter().toInstant().isBefore(minNotAfter);
    }

    private boolean hasIssued(X509Certificate other) {
        try {
            other.verify(certificate.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    /** Returns empty if a file is missing or damaged, as after an interrupted first issue. */
    private static Optional<X509Certificate> readPair(Path certificateFile, Path keyFile)
            throws IOException {
        if (Files.notExists(certificateFile) || Files.notExists(keyFile)) return Optional.empty();
        byte[] certificatePem = Pem.read(certificateFile);
        byte[] keyPem = Pem.read(keyFile);
        try {
            X509Certificate existing = Pem.certificates(certificateFile, certificatePem).getFirst();
            PrivateKey existingKey = Pem.privateKey(keyFile.toString(), keyPem);
            return SingleCertificateKeyManager.isMatchingKeyPair(
                            existing.getPublicKey(), existingKey)
                    ? Optional.of(existing)
                    : Optional.empty();
        } catch (GeneralSecurityException | IOException damaged) {
            return Optional.empty();
        }
    }

    private static KeyPair newKeys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        return generator.generateKeyPair();
    }
}
