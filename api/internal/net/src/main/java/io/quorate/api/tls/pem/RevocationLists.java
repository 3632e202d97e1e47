package io.quorate.api.tls.pem;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CRLException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A file of certificate revocation lists (RFC 5280, section 5). Thread-safe.
 *
 * <p>The lists may be in DER or in PEM, and DER comes first in a file with both. Certificates and
 * text between PEM blocks are ignored. Any other content is an error, because it may be a list that
 * revokes a certificate.
 */
public final class RevocationLists {
    private final Path file;
    private volatile @Nullable Parsed latest;

    private record Parsed(byte[] content, Set<BigInteger> serials) {}

    /** Creates an instance without reading the file. */
    public RevocationLists(Path file) {
        this.file = file;
    }

    /**
     * Rereads the file, and returns the serial numbers in all its lists. As in etcd, the issuers,
     * signatures and dates of the lists are not checked.
     *
     * @throws IOException if the file cannot be read completely, or has no list; the message names
     *     the file
     */
    public Set<BigInteger> revokedSerials() throws IOException {
        byte[] content = Pem.read(file);
        Parsed parsed = latest;
        if (parsed != null && Arrays.equals(content, parsed.content)) return parsed.serials;
        try {
            Set<BigInteger> serials = parse(content);
            latest = new Parsed(content, serials);
            return serials;
        } catch (IOException | GeneralSecurityException e) {
            throw new IOException(
                    "cannot use the revocation list file %s: %s; replace it with one or more complete CRLs, all in PEM or all in DER"
                            .formatted(file, e.getMessage()),
                    e);
        }
    }

    private static Set<BigInteger> parse(byte[] content)
            throws IOException, GeneralSecurityException {
        List<X509CRL> lists = new ArrayList<>();
        for (byte[] der : split(content)) {
            try {
                var factory = CertificateFactory.getInstance("X.509");
                lists.add((X509CRL) factory.generateCRL(new ByteArrayInputStream(der)));
            } catch (CRLException e) {
                if (!isCertificate(der)) throw e;
            }
        }
        if (lists.isEmpty()) throw new IOException("it contains no CRL");
        Set<BigInteger> serials = new HashSet<>();
        for (X509CRL list : lists) {
            var entries = list.getRevokedCertificates();
            if (entries != null) entries.forEach(entry -> serials.add(entry.getSerialNumber()));
        }
        return Collections.unmodifiableSet(serials);
    }

    /** Returns the DER encoding of each value in a file. */
    static List<byte[]> split(byte[] content) throws IOException {
        List<byte[]> values = new ArrayList<>();
        ByteBuffer in = ByteBuffer.wrap(content);
        while (startsWithSequence(in)) values.add(Der.sequence(Der.next(in).content()));
        String text = ISO_8859_1.decode(in).toString();
        // The tag of an object identifier is in every list, and in no text.
        if (text.indexOf(6) >= 0) throw new IOException("it has binary data after text");
        for (byte[] block : Pem.allBlocks(text)) {
            List<Der.Field> fields = Der.fields(block);
            if (fields.isEmpty()) throw new IOException("a PEM block is empty");
            for (Der.Field field : fields) values.add(Der.tagged(field.tag(), field.content()));
        }
        return values;
    }

    /** A signed list has more than 127 bytes, so its length starts with a byte that ASCII lacks. */
    private static boolean startsWithSequence(ByteBuffer in) {
        return in.remaining() > 1 && in.get(in.position()) == 0x30 && in.get(in.position() + 1) < 0;
    }

    private static boolean isCertificate(byte[] der) {
        try {
            var unused = Pem.certificate(der);
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }
}
