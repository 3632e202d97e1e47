package io.quorate.api.tls;

import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.stream.Stream;

/**
 * Which names a signer may sign for (RFC 5280 §4.2.1.10), as Go reads it. Only alternative names
 * count: anybody may sign a certificate without any, where the JDK would take its common name for a
 * host.
 *
 * @param permitted a name must be below one of those that are of its kind, if there are any
 * @param excluded a name must be below none of these
 */
record NameConstraints(List<NameTree> permitted, List<NameTree> excluded) {
    private static final String EXTENSION = "2.5.29.30";
    private static final int PERMITTED = 0xa0;

    /**
     * Those of a signer.
     *
     * @throws CertificateException when they cannot be read, or when some are of a kind that nobody
     *     here can check but must
     */
    static NameConstraints of(X509Certificate signer) throws CertificateException {
        byte[] extension = signer.getExtensionValue(EXTENSION);
        if (extension == null) return new NameConstraints(List.of(), List.of());
        List<NameTree> permitted = new ArrayList<>();
        List<NameTree> excluded = new ArrayList<>();
        try {
            byte[] octets = Der.fields(extension).getFirst().content();
            for (Der.Field list : Der.fields(Der.fields(octets).getFirst().content())) {
                List<NameTree> trees = list.tag() == PERMITTED ? permitted : excluded;
                for (Der.Field tree : Der.fields(list.content())) {
                    trees.add(NameTree.of(Der.fields(tree.content()).getFirst()));
                }
            }
        } catch (IOException | NoSuchElementException e) {
            throw new BadCertificate("x509: invalid NameConstraints extension", signer);
        }
        if (permitted.isEmpty() && excluded.isEmpty()) {
            throw new BadCertificate("x509: empty name constraints extension", signer);
        }
        boolean known =
                Stream.concat(permitted.stream(), excluded.stream()).allMatch(NameTree::known);
        if (!known && signer.getCriticalExtensionOIDs().contains(EXTENSION)) {
            throw new BadCertificate("x509: unhandled critical extension", signer);
        }
        return new NameConstraints(permitted, excluded);
    }

    /**
     * Looks at all alternative names of certificates.
     *
     * @throws CertificateException for one that the signer may not sign for
     */
    void check(List<X509Certificate> signed) throws CertificateException {
        if (permitted.isEmpty() && excluded.isEmpty()) return;
        for (X509Certificate certificate : signed) {
            for (AlternativeNames.Name name : AlternativeNames.of(certificate)) {
                String objection = objection(name.kind(), name.value());
                if (!objection.isEmpty()) {
                    throw new BadCertificate(
                            "x509: a root or intermediate certificate is not authorized to sign"
                                    + " for this name: "
                                    + objection,
                            certificate);
                }
            }
        }
    }

    private String objection(int kind, String name) {
        String called = NameTree.KINDS.get(kind) + " \"" + name + "\"";
        String place = NameTree.place(kind, name);
        if (place.isEmpty()) return called + " cannot be matched against constraints";
        List<NameTree> same = permitted.stream().filter(tree -> tree.kind() == kind).toList();
        if (!same.isEmpty() && same.stream().noneMatch(tree -> tree.holds(name, place))) {
            return called + " is not permitted by any constraint";
        }
        for (NameTree tree : excluded) {
            if (tree.kind() == kind && (tree.holds(name, place) || tree.meets(place))) {
                return called + " is excluded by constraint " + tree;
            }
        }
        return "";
    }
}
