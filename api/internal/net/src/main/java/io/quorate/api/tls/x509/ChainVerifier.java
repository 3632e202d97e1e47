package io.quorate.api.tls.x509;

import io.quorate.api.tls.x509.InvalidCertificateException.Kind;

import org.jspecify.annotations.Nullable;

import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.SignatureException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Builds and validates a certificate chain with the rules of Go's {@code crypto/x509}, which etcd
 * and all its tools use (ADR 20). An instance verifies one certificate and is not thread-safe.
 *
 * <p>A certificate is valid if at least one chain to a trusted certificate satisfies all of the
 * following:
 *
 * <ul>
 *   <li>Every certificate, including the trusted one, is within its validity period and has no
 *       unknown critical extension.
 *   <li>Every certificate is signed by the next one, which must be a CA, with an accepted
 *       algorithm.
 *   <li>Every Extended Key Usage extension in the chain permits the requested usage.
 *   <li>All names satisfy the name constraints of the CAs above them.
 * </ul>
 *
 * The Key Usage of the leaf is ignored, because many tools set it incorrectly.
 */
public final class ChainVerifier {
    private static final String ID_CE = "2.5.29.";

    /** Extensions that are either checked here or purely informational. */
    private static final Set<String> KNOWN_EXTENSION_OIDS =
            Set.of(
                    ID_CE + "15",
                    ID_CE + "17",
                    ID_CE + "19",
                    ID_CE + "30",
                    ID_CE + "31",
                    ID_CE + "32",
                    ID_CE + "35",
                    ID_CE + "37");

    private static final String ANY_EXTENDED_KEY_USAGE = "2.5.29.37.0";
    private static final int KEY_CERT_SIGN_BIT = 5;

    /** Go's limit, which bounds the CPU time that a large set of certificates can consume. */
    private static final int MAX_SIGNATURE_CHECKS = 100;

    private static final int MAX_RSA_BITS = 8192;
    private static final int MIN_RSA_BITS = 1024;

    private final Collection<X509Certificate> trustedCertificates;
    private final Usage usage;
    private final Instant now;
    private int signatureChecks;

    /** The error of the first complete chain that failed validation. */
    private @Nullable CertificateException chainError;

    /** Why the first candidate issuer was rejected. Appended to the error as a hint. */
    private String rejectedIssuerHint = "";

    /** The required extended key usage. */
    public enum Usage {
        SERVER("1.3.6.1.5.5.7.3.1"),
        CLIENT("1.3.6.1.5.5.7.3.2");

        private final String oid;

        Usage(String oid) {
            this.oid = oid;
        }
    }

    public ChainVerifier(
            Collection<X509Certificate> trustedCertificates, Usage usage, Instant now) {
        this.trustedCertificates = trustedCertificates;
        this.usage = usage;
        this.now = now;
    }

    /**
     * Verifies a certificate.
     *
     * @param presentedChain the leaf certificate, followed by intermediates in any order
     * @param hosts the leaf must match at least one of them; empty to skip this check
     * @throws CertificateException with Go's reason and the subject of the offending certificate
     */
    public void verify(List<X509Certificate> presentedChain, List<String> hosts)
            throws CertificateException {
        for (X509Certificate certificate : presentedChain) checkParsable(certificate);
        X509Certificate leaf = presentedChain.getFirst();
        checkExtensionsAndValidity(leaf);
        Optional<String> mismatch = HostNameMatcher.findMismatch(leaf, hosts);
        if (mismatch.isPresent()) {
            throw new InvalidCertificateException(Kind.HOST_NAME_MISMATCH, mismatch.get(), leaf);
        }
        boolean valid =
                trustedCertificates.contains(leaf)
                        ? isValidChain(List.of(leaf))
                        : buildChain(
                                List.of(leaf), presentedChain.subList(1, presentedChain.size()));
        if (valid) return;
        if (chainError != null) throw chainError;
        throw new InvalidCertificateException(
                Kind.UNKNOWN_AUTHORITY,
                "x509: certificate signed by unknown authority" + rejectedIssuerHint,
                leaf);
    }

    /** Rejects certificates that Go's parser or TLS stack would reject. */
    private static void checkParsable(X509Certificate certificate) throws CertificateException {
        CommonName.parse(certificate);
        SubjectAlternativeNames.of(certificate);
        if (certificate.getSerialNumber().signum() < 0) {
            throw new InvalidCertificateException("x509: negative serial number", certificate);
        }
        if (certificate.getPublicKey() instanceof RSAKey key
                && key.getModulus().bitLength() > MAX_RSA_BITS) {
            throw new InvalidCertificateException(
                    "tls: certificate containing RSA key larger than " + MAX_RSA_BITS + " bits",
                    certificate);
        }
    }

    /**
     * Returns whether a partial chain can be extended to a valid chain that ends in a trusted
     * certificate.
     */
    private boolean buildChain(List<X509Certificate> chain, List<X509Certificate> intermediates)
            throws CertificateException {
        for (X509Certificate root : trustedCertificates) {
            if (isValidIssuer(root, chain, true) && isValidChain(append(chain, root))) return true;
        }
        for (X509Certificate intermediate : intermediates) {
            if (chain.contains(intermediate) || !isValidIssuer(intermediate, chain, false)) {
                continue;
            }
            if (buildChain(append(chain, intermediate), intermediates)) return true;
        }
        return false;
    }

    private static List<X509Certificate> append(List<X509Certificate> chain, X509Certificate next) {
        List<X509Certificate> extendedChain = new ArrayList<>(chain);
        extendedChain.add(next);
        return extendedChain;
    }

    /**
     * Returns whether a candidate signed the last certificate of the chain and was authorized to
     * sign it.
     */
    private boolean isValidIssuer(
            X509Certificate candidate, List<X509Certificate> chain, boolean isRoot)
            throws CertificateException {
        X509Certificate subject = chain.getLast();
        byte[] issuerName = subject.getIssuerX500Principal().getEncoded();
        if (!Arrays.equals(issuerName, candidate.getSubjectX500Principal().getEncoded())) {
            return false;
        }
        if (++signatureChecks > MAX_SIGNATURE_CHECKS) {
            throw new InvalidCertificateException(
                    "x509: signature check attempts limit reached while verifying certificate"
                            + " chain",
                    chain.getFirst());
        }
        try {
            checkIsCa(candidate, chain.size() - 1, isRoot);
            checkSignature(subject, candidate);
            checkExtensionsAndValidity(candidate);
            return true;
        } catch (InvalidCertificateException e) {
            if (rejectedIssuerHint.isEmpty()) {
                rejectedIssuerHint =
                        " (possibly because of \"%s\" while trying to verify candidate authority certificate \"%s\")"
                                .formatted(e.reason(), CommonName.of(candidate).orElse(""));
            }
            return false;
        }
    }

    /**
     * Verifies that a certificate may issue others.
     *
     * @param intermediateCount the number of intermediates between it and the leaf
     */
    private static void checkIsCa(X509Certificate candidate, int intermediateCount, boolean isRoot)
            throws InvalidCertificateException {
        int maxPathLength = candidate.getBasicConstraints();
        boolean[] usages = candidate.getKeyUsage();
        boolean lacksCertSign = usages != null && anySet(usages) && !usages[KEY_CERT_SIGN_BIT];
        // Version 1 certificates have no extensions, so they are CAs only if they are trusted
        // roots.
        if (maxPathLength < 0 && candidate.getVersion() >= 3 || lacksCertSign) {
            throw new InvalidCertificateException(
                    "x509: invalid signature: parent certificate cannot sign this kind of"
                            + " certificate",
                    candidate);
        }
        if (maxPathLength < 0 && !isRoot) {
            throw new InvalidCertificateException(
                    "x509: certificate is not authorized to sign other certificates", candidate);
        }
        if (maxPathLength >= 0 && intermediateCount > maxPathLength) {
            throw new InvalidCertificateException(
                    "x509: too many intermediates for path length constraint", candidate);
        }
    }

    private static boolean anySet(boolean[] bits) {
        for (boolean bit : bits) if (bit) return true;
        return false;
    }

    private static void checkSignature(X509Certificate subject, X509Certificate candidate)
            throws InvalidCertificateException {
        Optional<String> algorithmError = SignatureAlgorithms.findError(subject);
        if (algorithmError.isPresent()) {
            throw new InvalidCertificateException(algorithmError.get(), subject);
        }
        if (candidate.getPublicKey() instanceof RSAKey key
                && key.getModulus().bitLength() < MIN_RSA_BITS) {
            throw new InvalidCertificateException(
                    "crypto/rsa: %d-bit keys are insecure".formatted(key.getModulus().bitLength()),
                    candidate);
        }
        try {
            subject.verify(candidate.getPublicKey());
        } catch (SignatureException | InvalidKeyException e) {
            throw new InvalidCertificateException("x509: signature verification failure", subject);
        } catch (GeneralSecurityException e) {
            throw new InvalidCertificateException(
                    "x509: cannot verify signature: algorithm unimplemented", subject);
        }
    }

    /**
     * Performs the checks that do not depend on the chain: critical extensions and the validity
     * period.
     */
    private void checkExtensionsAndValidity(X509Certificate certificate)
            throws InvalidCertificateException {
        Set<String> criticalOids = certificate.getCriticalExtensionOIDs();
        if (criticalOids != null) {
            boolean allKnown = KNOWN_EXTENSION_OIDS.containsAll(criticalOids);
            boolean namesHandled =
                    !criticalOids.contains(ID_CE + "17")
                            || HostNameMatcher.hasSupportedNames(certificate);
            if (!allKnown || !namesHandled) {
                throw new InvalidCertificateException(
                        "x509: unhandled critical extension", certificate);
            }
        }
        Instant notBefore = certificate.getNotBefore().toInstant();
        Instant notAfter = certificate.getNotAfter().toInstant();
        if (now.isBefore(notBefore) || now.isAfter(notAfter)) {
            throw new InvalidCertificateException(
                    Kind.EXPIRED,
                    "x509: certificate has expired or is not yet valid: current time %s is %s %s"
                            .formatted(
                                    now.truncatedTo(ChronoUnit.SECONDS),
                                    now.isBefore(notBefore) ? "before" : "after",
                                    now.isBefore(notBefore) ? notBefore : notAfter),
                    certificate);
        }
    }

    private boolean isValidChain(List<X509Certificate> chain) {
        try {
            for (X509Certificate certificate : chain) {
                checkExtendedKeyUsage(certificate, chain.getFirst());
            }
            for (int i = 1; i < chain.size(); i++) {
                NameConstraints.of(chain.get(i)).checkNames(chain.subList(0, i));
            }
            return true;
        } catch (CertificateException e) {
            if (chainError == null) chainError = e;
            return false;
        }
    }

    private void checkExtendedKeyUsage(X509Certificate certificate, X509Certificate leaf)
            throws CertificateException {
        List<String> usages = certificate.getExtendedKeyUsage();
        if (usages == null || usages.isEmpty()) return;
        if (usages.contains(usage.oid) || usages.contains(ANY_EXTENDED_KEY_USAGE)) return;
        throw new InvalidCertificateException(
                "x509: certificate specifies an incompatible key usage", leaf);
    }
}
