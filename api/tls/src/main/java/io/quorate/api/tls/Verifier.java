package io.quorate.api.tls;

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
final class Verifier {
    private static final String BASE = "2.5.29.";

    /** What is checked here, and what only informs. */
    private static final Set<String> KNOWN_EXTENSIONS =
            Set.of(
                    BASE + "15",
                    BASE + "17",
                    BASE + "19",
                    BASE + "30",
                    BASE + "31",
                    BASE + "32",
                    BASE + "35",
                    BASE + "37");

    private static final String ANY_USAGE = "2.5.29.37.0";
    private static final int MAY_SIGN = 5;

    /** Go's limit: a heap of certificates does not keep a processor busy. */
    private static final int STEPS_MAX = 100;

    private static final int RSA_BITS_MAX = 8192;
    private static final int RSA_BITS_MIN = 1024;

    private final Collection<X509Certificate> trusted;
    private final Usage usage;
    private final Instant now;
    private int steps;

    /** What was wrong with a chain that was whole. */
    private CertificateException objection;

    /** What was wrong with a certificate that may have signed; a guess at the reason. */
    private String hint = "";

    /** What the holder of a certificate does with it. */
    enum Usage {
        SERVER("1.3.6.1.5.5.7.3.1"),
        CLIENT("1.3.6.1.5.5.7.3.2");

        private final String oid;

        Usage(String oid) {
            this.oid = oid;
        }
    }

    Verifier(Collection<X509Certificate> trusted, Usage usage, Instant now) {
        this.trusted = trusted;
        this.usage = usage;
        this.now = now;
    }

    /**
     * @param shown the certificate in question, and others that may lead to a trusted one, in any
     *     order
     * @param hosts the certificate must stand for one of them; empty where that does not matter
     * @throws CertificateException with Go's reason and the subject of the certificate
     */
    void verify(List<X509Certificate> shown, List<String> hosts) throws CertificateException {
        for (X509Certificate certificate : shown) checkForm(certificate);
        X509Certificate first = shown.getFirst();
        checkAlone(first);
        Optional<String> stranger = Hosts.mismatch(first, hosts);
        if (stranger.isPresent()) throw new BadCertificate(stranger.get(), first);
        boolean good =
                trusted.contains(first)
                        ? isGood(List.of(first))
                        : isExtended(List.of(first), shown.subList(1, shown.size()));
        if (good) return;
        if (objection != null) throw objection;
        throw new BadCertificate("x509: certificate signed by unknown authority" + hint, first);
    }

    /** What keeps Go from reading a certificate at all. */
    private static void checkForm(X509Certificate certificate) throws CertificateException {
        AlternativeNames.of(certificate);
        if (certificate.getSerialNumber().signum() < 0) {
            throw new BadCertificate("x509: negative serial number", certificate);
        }
        if (certificate.getPublicKey() instanceof RSAKey key
                && key.getModulus().bitLength() > RSA_BITS_MAX) {
            throw new BadCertificate(
                    "tls: certificate containing RSA key larger than " + RSA_BITS_MAX + " bits",
                    certificate);
        }
    }

    /** Whether a chain goes on to a trusted certificate and is good. */
    private boolean isExtended(List<X509Certificate> chain, List<X509Certificate> others)
            throws CertificateException {
        for (X509Certificate root : trusted) {
            if (isNext(root, chain, true) && isGood(with(chain, root))) return true;
        }
        for (X509Certificate other : others) {
            if (chain.contains(other) || !isNext(other, chain, false)) continue;
            if (isExtended(with(chain, other), others)) return true;
        }
        return false;
    }

    private static List<X509Certificate> with(List<X509Certificate> chain, X509Certificate next) {
        List<X509Certificate> longer = new ArrayList<>(chain);
        longer.add(next);
        return longer;
    }

    /** Whether a certificate has signed the last one of a chain, and might do so. */
    private boolean isNext(X509Certificate signer, List<X509Certificate> chain, boolean root)
            throws CertificateException {
        X509Certificate signed = chain.getLast();
        byte[] issuer = signed.getIssuerX500Principal().getEncoded();
        if (!Arrays.equals(issuer, signer.getSubjectX500Principal().getEncoded())) return false;
        if (++steps > STEPS_MAX) {
            throw new BadCertificate(
                    "x509: signature check attempts limit reached while verifying certificate"
                            + " chain",
                    chain.getFirst());
        }
        try {
            checkMaySign(signer, chain.size() - 1, root);
            checkSignature(signed, signer);
            checkAlone(signer);
            return true;
        } catch (BadCertificate e) {
            if (hint.isEmpty()) {
                hint =
                        " (possibly because of \"%s\" while trying to verify candidate authority certificate \"%s\")"
                                .formatted(e.reason(), CommonName.of(signer).orElse(""));
            }
            return false;
        }
    }

    /**
     * @param between how many certificates stand between the signer and the first one
     */
    private static void checkMaySign(X509Certificate signer, int between, boolean root)
            throws BadCertificate {
        int longest = signer.getBasicConstraints();
        boolean[] uses = signer.getKeyUsage();
        boolean other = uses != null && anyOf(uses) && !uses[MAY_SIGN];
        // Those of version 1 have no extensions that could say it, so it is as they are trusted.
        if (longest < 0 && signer.getVersion() >= 3 || other) {
            throw new BadCertificate(
                    "x509: invalid signature: parent certificate cannot sign this kind of"
                            + " certificate",
                    signer);
        }
        if (longest < 0 && !root) {
            throw new BadCertificate(
                    "x509: certificate is not authorized to sign other certificates", signer);
        }
        if (longest >= 0 && between > longest) {
            throw new BadCertificate(
                    "x509: too many intermediates for path length constraint", signer);
        }
    }

    private static boolean anyOf(boolean[] bits) {
        for (boolean bit : bits) if (bit) return true;
        return false;
    }

    private static void checkSignature(X509Certificate signed, X509Certificate signer)
            throws BadCertificate {
        Optional<String> weak = SignatureAlgorithms.objection(signed);
        if (weak.isPresent()) throw new BadCertificate(weak.get(), signed);
        if (signer.getPublicKey() instanceof RSAKey key
                && key.getModulus().bitLength() < RSA_BITS_MIN) {
            throw new BadCertificate(
                    "crypto/rsa: %d-bit keys are insecure".formatted(key.getModulus().bitLength()),
                    signer);
        }
        try {
            signed.verify(signer.getPublicKey());
        } catch (SignatureException | InvalidKeyException e) {
            throw new BadCertificate("x509: signature verification failure", signed);
        } catch (GeneralSecurityException e) {
            throw new BadCertificate(
                    "x509: cannot verify signature: algorithm unimplemented", signed);
        }
    }

    /** What does not depend on others. */
    private void checkAlone(X509Certificate certificate) throws BadCertificate {
        Set<String> critical = certificate.getCriticalExtensionOIDs();
        if (critical != null) {
            boolean known = KNOWN_EXTENSIONS.containsAll(critical);
            boolean named = !critical.contains(BASE + "17") || Hosts.hasNames(certificate);
            if (!known || !named) {
                throw new BadCertificate("x509: unhandled critical extension", certificate);
            }
        }
        Instant from = certificate.getNotBefore().toInstant();
        Instant to = certificate.getNotAfter().toInstant();
        if (now.isBefore(from) || now.isAfter(to)) {
            throw new BadCertificate(
                    "x509: certificate has expired or is not yet valid: current time %s is %s %s"
                            .formatted(
                                    now.truncatedTo(ChronoUnit.SECONDS),
                                    now.isBefore(from) ? "before" : "after",
                                    now.isBefore(from) ? from : to),
                    certificate);
        }
    }

    private boolean isGood(List<X509Certificate> chain) {
        try {
            for (X509Certificate certificate : chain) checkUsage(certificate, chain.getFirst());
            for (int i = 1; i < chain.size(); i++) {
                NameConstraints.of(chain.get(i)).check(chain.subList(0, i));
            }
            return true;
        } catch (CertificateException e) {
            if (objection == null) objection = e;
            return false;
        }
    }

    private void checkUsage(X509Certificate certificate, X509Certificate first)
            throws CertificateException {
        List<String> uses = certificate.getExtendedKeyUsage();
        if (uses == null || uses.isEmpty()) return;
        if (uses.contains(usage.oid) || uses.contains(ANY_USAGE)) return;
        throw new BadCertificate("x509: certificate specifies an incompatible key usage", first);
    }
}
