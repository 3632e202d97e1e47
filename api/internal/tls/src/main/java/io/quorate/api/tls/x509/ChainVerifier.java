package io.quorate.api.tls.x509;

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
 * Looks for a chain from the certificate that somebody shows to one that is trusted, by the rules
 * of Go's {@code crypto/x509}, which decide for all of etcd's tools (ADR 20). For one certificate
 * and one thread.
 *
 * <p>A certificate is good when some chain is, and a chain is good when
 *
 * <ul>
 *   <li>each of its certificates is valid now, the trusted one too, and has no critical extension
 *       that nobody here knows;
 *   <li>each was signed by the next, which may sign, with an algorithm that still counts;
 *   <li>no certificate that tells what its holder and all below may do leaves out the use at hand;
 *   <li>all names are such as the signers above may sign for.
 * </ul>
 *
 * The key usage of the first certificate is not looked at: tools of all kinds write nonsense there.
 */
public final class ChainVerifier {
    private static final String ID_CE = "2.5.29.";

    /** What is checked here, and what only informs. */
    private static final Set<String> KNOWN_EXTENSIONS =
            Set.of(
                    ID_CE + "15",
                    ID_CE + "17",
                    ID_CE + "19",
                    ID_CE + "30",
                    ID_CE + "31",
                    ID_CE + "32",
                    ID_CE + "35",
                    ID_CE + "37");

    private static final String ANY_USAGE = "2.5.29.37.0";
    private static final int KEY_CERT_SIGN = 5;

    /** Go's limit: a heap of certificates does not keep a processor busy. */
    private static final int MAX_SIGNATURE_CHECKS = 100;

    private static final int MAX_RSA_BITS = 8192;
    private static final int MIN_RSA_BITS = 1024;

    private final Collection<X509Certificate> trusted;
    private final Usage usage;
    private final Instant now;
    private int signatureChecks;

    /** What was wrong with a chain that was whole. */
    private CertificateException chainError;

    /** What was wrong with a certificate that may have signed; a guess at the reason. */
    private String hint = "";

    /** What the holder of a certificate does with it. */
    public enum Usage {
        SERVER("1.3.6.1.5.5.7.3.1"),
        CLIENT("1.3.6.1.5.5.7.3.2");

        private final String oid;

        Usage(String oid) {
            this.oid = oid;
        }
    }

    public ChainVerifier(Collection<X509Certificate> trusted, Usage usage, Instant now) {
        this.trusted = trusted;
        this.usage = usage;
        this.now = now;
    }

    /**
     * @param presented the certificate in question, and others that may lead to a trusted one, in
     *     any order
     * @param hosts the certificate must stand for one of them; empty where that does not matter
     * @throws CertificateException with Go's reason and the subject of the certificate
     */
    public void verify(List<X509Certificate> presented, List<String> hosts)
            throws CertificateException {
        for (X509Certificate certificate : presented) checkParsable(certificate);
        X509Certificate leaf = presented.getFirst();
        checkCertificate(leaf);
        Optional<String> mismatch = HostNameMatcher.findMismatch(leaf, hosts);
        if (mismatch.isPresent()) throw new InvalidCertificateException(mismatch.get(), leaf);
        boolean valid =
                trusted.contains(leaf)
                        ? isValidChain(List.of(leaf))
                        : buildChain(List.of(leaf), presented.subList(1, presented.size()));
        if (valid) return;
        if (chainError != null) throw chainError;
        throw new InvalidCertificateException(
                "x509: certificate signed by unknown authority" + hint, leaf);
    }

    /** What keeps Go from reading a certificate at all. */
    private static void checkParsable(X509Certificate certificate) throws CertificateException {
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

    /** Whether a chain goes on to a trusted certificate and is good. */
    private boolean buildChain(List<X509Certificate> chain, List<X509Certificate> intermediates)
            throws CertificateException {
        for (X509Certificate root : trusted) {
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
        List<X509Certificate> longer = new ArrayList<>(chain);
        longer.add(next);
        return longer;
    }

    /** Whether a certificate has signed the last one of a chain, and might do so. */
    private boolean isValidIssuer(
            X509Certificate candidate, List<X509Certificate> chain, boolean root)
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
            checkIsCa(candidate, chain.size() - 1, root);
            checkSignature(subject, candidate);
            checkCertificate(candidate);
            return true;
        } catch (InvalidCertificateException e) {
            if (hint.isEmpty()) {
                hint =
                        " (possibly because of \"%s\" while trying to verify candidate authority certificate \"%s\")"
                                .formatted(e.reason(), CommonName.of(candidate).orElse(""));
            }
            return false;
        }
    }

    /**
     * @param intermediateCount how many certificates stand between the signer and the first one
     */
    private static void checkIsCa(X509Certificate candidate, int intermediateCount, boolean root)
            throws InvalidCertificateException {
        int maxPathLength = candidate.getBasicConstraints();
        boolean[] usages = candidate.getKeyUsage();
        boolean lacksCertSign = usages != null && anySet(usages) && !usages[KEY_CERT_SIGN];
        // Those of version 1 have no extensions that could say it, so it is as they are trusted.
        if (maxPathLength < 0 && candidate.getVersion() >= 3 || lacksCertSign) {
            throw new InvalidCertificateException(
                    "x509: invalid signature: parent certificate cannot sign this kind of"
                            + " certificate",
                    candidate);
        }
        if (maxPathLength < 0 && !root) {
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

    /** What does not depend on others. */
    private void checkCertificate(X509Certificate certificate) throws InvalidCertificateException {
        Set<String> critical = certificate.getCriticalExtensionOIDs();
        if (critical != null) {
            boolean known = KNOWN_EXTENSIONS.containsAll(critical);
            boolean namesHandled =
                    !critical.contains(ID_CE + "17")
                            || HostNameMatcher.hasSupportedNames(certificate);
            if (!known || !namesHandled) {
                throw new InvalidCertificateException(
                        "x509: unhandled critical extension", certificate);
            }
        }
        Instant notBefore = certificate.getNotBefore().toInstant();
        Instant notAfter = certificate.getNotAfter().toInstant();
        if (now.isBefore(notBefore) || now.isAfter(notAfter)) {
            throw new InvalidCertificateException(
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
            for (X509Certificate certificate : chain) checkUsage(certificate, chain.getFirst());
            for (int i = 1; i < chain.size(); i++) {
                NameConstraints.of(chain.get(i)).check(chain.subList(0, i));
            }
            return true;
        } catch (CertificateException e) {
            if (chainError == null) chainError = e;
            return false;
        }
    }

    private void checkUsage(X509Certificate certificate, X509Certificate leaf)
            throws CertificateException {
        List<String> usages = certificate.getExtendedKeyUsage();
        if (usages == null || usages.isEmpty()) return;
        if (usages.contains(usage.oid) || usages.contains(ANY_USAGE)) return;
        throw new InvalidCertificateException(
                "x509: certificate specifies an incompatible key usage", leaf);
    }
}
