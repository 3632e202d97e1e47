package io.quorate.api.tls.x509;

import io.quorate.api.tls.pem.Der;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;

/**
 * Reads the subject alternative names of a certificate (RFC 5280, section 4.2.1.6). The JDK's
 * parser is not used, because it reports no names at all if one of them violates its stricter
 * syntax, such as a URI without a scheme.
 */
final class SubjectAlternativeNames {
    static final String OID = "2.5.29.17";

    private static final int CONTEXT_SPECIFIC = 0x80;
    private static final int IP_ADDRESS = 7;

    /**
     * One name.
     *
     * @param kind the GeneralName type, a key of {@link GeneralSubtree#SUPPORTED_TYPES}
     * @param value the name, or the text form of an IP address
     */
    record Name(int kind, String value) {}

    private SubjectAlternativeNames() {}

    /**
     * Returns the names of the types that Go supports, in certificate order.
     *
     * @throws CertificateParsingException if the extension is malformed
     */
    static List<Name> of(X509Certificate certificate) throws CertificateParsingException {
        byte[] extension = certificate.getExtensionValue(OID);
        if (extension == null) return List.of();
        try {
            List<Name> names = new ArrayList<>();
            byte[] sequence = Der.fields(extension).getFirst().content();
            for (Der.Field field : Der.fields(Der.fields(sequence).getFirst().content())) {
                int kind = field.tag() ^ CONTEXT_SPECIFIC;
                if (!GeneralSubtree.SUPPORTED_TYPES.containsKey(kind)) continue;
                String value =
                        kind == IP_ADDRESS
                                ? InetAddress.getByAddress(field.content()).getHostAddress()
                                : new String(field.content(), StandardCharsets.US_ASCII);
                names.add(new Name(kind, value));
            }
            return names;
        } catch (IOException | NoSuchElementException e) {
            throw new CertificateParsingException("x509: invalid subject alternative names", e);
        }
    }
}
