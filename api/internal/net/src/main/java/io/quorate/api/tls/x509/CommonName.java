package io.quorate.api.tls.x509;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.tls.pem.Der;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;

/**
 * Reads the common name (CN) of a certificate's subject as Go's {@code crypto/x509} does, so that a
 * certificate authenticates the same user as in etcd. It reads the signed bytes, because the JDK's
 * forms of a name reorder attributes and convert strings.
 */
public final class CommonName {
    /** The content of the object identifier 2.5.4.3. */
    private static final byte[] OID = {0x55, 4, 3};

    // ASN.1 tags.
    private static final int UTF8_STRING = 12;
    private static final int NUMERIC_STRING = 18;
    private static final int PRINTABLE_STRING = 19;
    private static final int T61_STRING = 20;
    private static final int IA5_STRING = 22;
    private static final int BMP_STRING = 30;
    private static final int VERSION = 0xa0;

    /** Those of X.680, and two that Go also allows. */
    private static final String PRINTABLE_SYMBOLS = " '()+,-./:=?*&";

    private CommonName() {}

    /**
     * Returns the subject's common name, or the last one if there are several. The result is empty
     * if that name is absent or empty, or if {@link ChainVerifier} would reject it as malformed.
     */
    public static Optional<String> of(X509Certificate certificate) {
        try {
            return Optional.of(parse(certificate)).filter(name -> !name.isEmpty());
        } catch (CertificateException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns the last common name, or an empty string.
     *
     * @throws CertificateException if a common name is not a valid string of its type
     */
    static String parse(X509Certificate certificate) throws CertificateException {
        try {
            String name = "";
            for (Der.Field relativeName : Der.fields(subject(certificate))) {
                for (Der.Field attribute : Der.fields(relativeName.content())) {
                    List<Der.Field> typeAndValue = Der.fields(attribute.content());
                    if (Arrays.equals(typeAndValue.get(0).content(), OID)) {
                        name = decode(typeAndValue.get(1));
                    }
                }
            }
            return name;
        } catch (IOException | IndexOutOfBoundsException e) {
            throw new InvalidCertificateException(
                    "x509: invalid RDNSequence: invalid attribute value of the common name",
                    certificate);
        }
    }

    /** RFC 5280, section 4.1: the subject is the fifth field after the optional version. */
    private static byte[] subject(X509Certificate certificate)
            throws IOException, CertificateException {
        List<Der.Field> fields =
                Der.fields(Der.fields(certificate.getTBSCertificate()).get(0).content());
        return fields.get(fields.get(0).tag() == VERSION ? 5 : 4).content();
    }

    private static String decode(Der.Field value) throws CharacterCodingException {
        return switch (value.tag()) {
            case UTF8_STRING -> decode(value, UTF_8, c -> true);
            case NUMERIC_STRING -> decode(value, US_ASCII, c -> c == ' ' || Character.isDigit(c));
            case PRINTABLE_STRING -> decode(value, US_ASCII, CommonName::isPrintable);
            case T61_STRING -> decode(value, ISO_8859_1, c -> true);
            case IA5_STRING -> decode(value, US_ASCII, c -> true);
            case BMP_STRING -> withoutTerminator(decode(value, UTF_16BE, CommonName::isUcs2));
            default -> throw new CharacterCodingException();
        };
    }

    private static String decode(Der.Field value, Charset charset, IntPredicate isAllowed)
            throws CharacterCodingException {
        String text = charset.newDecoder().decode(ByteBuffer.wrap(value.content())).toString();
        if (!text.chars().allMatch(isAllowed)) throw new CharacterCodingException();
        return text;
    }

    private static boolean isPrintable(int c) {
        return Character.isLetterOrDigit(c) || PRINTABLE_SYMBOLS.indexOf(c) >= 0;
    }

    /** Excludes surrogates and Unicode's noncharacters. */
    private static boolean isUcs2(int c) {
        return !Character.isSurrogate((char) c) && c < 0xfffe && (c < 0xfdd0 || c > 0xfdef);
    }

    private static String withoutTerminator(String text) {
        return text.endsWith("\0") ? text.substring(0, text.length() - 1) : text;
    }
}
