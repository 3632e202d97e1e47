package io.quorate.api.tls.x509;

import io.quorate.api.tls.pem.Der;

import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.stream.Stream;

/**
 * The name constraints of a CA (RFC 5280 §4.2.1.10), as Go interprets them. They apply only to
 * subject alternative names, so any CA may issue a certificate without such names. The JDK, in
 * contrast, would check that certificate's common name as a host name.
 *
 * @param permitted the permitted subtrees; a name must be in one of the subtrees of its type,
 *     unless there are none of that type
 * @param excluded the subtrees that must not contain any name
 */
public record NameConstraints(List<GeneralSubtree> permitted, List<GeneralSubtree> excluded) {
    private static final String OID = "2.5.29.30";
    private static final int PERMITTED_SUBTREES_TAG = 0xa0;

    /**
     * Reads the constraints of a CA certificate.
     *
     * @throws CertificateException if the extension is malformed, or is critical and has an
     *     unsupported name type
     */
    public static NameConstraints of(X509Certificate issuer) throws CertificateException {
        byte[] extension = issuer.getExtensionValue(OID);
        if (extension == null) return new NameConstraints(List.of(), List.of());
        List<GeneralSubtree> permitted = new ArrayList<>();
        List<GeneralSubtree> excluded = new ArrayList<>();
        try {
            byte[] octets = Der.fields(extension).getFirst().content();
            for (Der.Field subtreeList : Der.fields(Der.fields(octets).getFirst().content())) {
                List<GeneralSubtree> subtrees =
                        subtreeList.tag() == PERMITTED_SUBTREES_TAG ? permitted : excluded;
                for (Der.Field subtree : Der.fields(subtreeList.content())) {
                    subtrees.add(GeneralSubtree.of(Der.fields(subtree.content()).getFirst()));
                }
            }
        } catch (IOException | NoSuchElementException e) {
            throw new InvalidCertificateException(
                    "x509: invalid NameConstraints extension", issuer);
        }
        if (permitted.isEmpty() && excluded.isEmpty()) {
            throw new InvalidCertificateException("x509: empty name constraints extension", issuer);
        }
        boolean allSupported =
                Stream.concat(permitted.stream(), excluded.stream())
                        .allMatch(GeneralSubtree::isSupported);
        if (!allSupported && issuer.getCriticalExtensionOIDs().contains(OID)) {
            throw new InvalidCertificateException("x509: unhandled critical extension", issuer);
        }
        return new NameConstraints(permitted, excluded);
    }

    /**
     * Checks all subject alternative names of the given certificates.
     *
     * @throws CertificateException if a name violates the constraints
     */
    public void checkNames(List<X509Certificate> certificates) throws CertificateException {
        if (permitted.isEmpty() && excluded.isEmpty()) return;
        for (X509Certificate certificate : certificates) {
            for (SubjectAlternativeNames.Name name : SubjectAlternativeNames.of(certificate)) {
                String violation = findViolation(name.kind(), name.value());
                if (!violation.isEmpty()) {
                    throw new InvalidCertificateException(
                            "x509: a root or intermediate certificate is not authorized to sign"
                                    + " for this name: "
                                    + violation,
                            certificate);
                }
            }
        }
    }

    private String findViolation(int kind, String name) {
        String description = GeneralSubtree.SUPPORTED_TYPES.get(kind) + " \"" + name + "\"";
        String host = GeneralSubtree.hostOf(kind, name);
        if (host.isEmpty()) return description + " cannot be matched against constraints";
        List<GeneralSubtree> permittedOfSameType =
                permitted.stream().filter(subtree -> subtree.kind() == kind).toList();
        if (!permittedOfSameType.isEmpty()
                && permittedOfSameType.stream()
                        .noneMatch(subtree -> subtree.contains(name, host))) {
            return description + " is not permitted by any constraint";
        }
        for (GeneralSubtree subtree : excluded) {
            if (subtree.kind() == kind
                    && (subtree.contains(name, host) || subtree.overlapsWildcard(host))) {
                return description + " is excluded by constraint " + subtree;
            }
        }
        return "";
    }
}
