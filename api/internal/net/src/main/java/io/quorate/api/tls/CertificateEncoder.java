package io.quorate.api.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.common.IpLiteral;
import io.quorate.api.common.Sha256;
import io.quorate.api.tls.pem.Der;
import io.quorate.api.tls.pem.Pem;

import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;

/**
 * Encodes and signs X.509 version 3 certificates that meet RFC 5280, as strict verifiers demand.
 */
final class CertificateEncoder {
    private static final HexFormat HEX = HexFormat.of();
    private static final int SERIAL_BITS = 127;
    private static final int KEY_ID_BYTES = 20;
    private static final int FIRST_YEAR_OF_GENERALIZED_TIME = 2050;

    // The last arcs of the extensions' object identifiers, below 2.5.29.
    private static final int SUBJECT_KEY_ID = 14;
    private static final int KEY_USAGE = 15;
    private static final int ALTERNATIVE_NAMES = 17;
    private static final int BASIC_CONSTRAINTS = 19;
    private static final int AUTHORITY_KEY_ID = 35;
    private static final int EXTENDED_KEY_USAGE = 37;

    private static final byte[] TRUE = HEX.parseHex("0101ff");
    private static final byte[] VERSION_3 = HEX.parseHex("a003020102");
    private static final byte[] COMMON_NAME = HEX.parseHex("0603550403");
    private static final byte[] DIGITAL_SIGNATURE = HEX.parseHex("03020780");
    private static final byte[] CERTIFICATE_AND_CRL_SIGNING = HEX.parseHex("03020106");
    private static final byte[] SERVER_AUTH = HEX.parseHex("06082b06010505070301");
    private static final byte[] CLIENT_AUTH = HEX.parseHex("06082b06010505070302");

    private CertificateEncoder() {}

    /** Returns the self-signed certificate of a CA. */
    static X509Certificate authority(
            String commonName, KeyPair keys, Instant notBefore, Instant notAfter)
            throws GeneralSecurityException {
        byte[] name = name(commonName);
        return sign(
                name,
                keys.getPrivate(),
                name,
                keys.getPublic(),
                validity(notBefore, notAfter),
                List.of(
                        critical(BASIC_CONSTRAINTS, Der.sequence(TRUE)),
                        critical(KEY_USAGE, CERTIFICATE_AND_CRL_SIGNING)));
    }

    /**
     * Returns a certificate that is valid from the same time as its issuer.
     *
     * @param hosts the names and addresses of a server; empty for a client
     */
    static X509Certificate leaf(
            X509Certificate issuer,
            PrivateKey issuerKey,
            String commonName,
            List<String> hosts,
            PublicKey key,
            Instant notAfter)
            throws GeneralSecurityException, IOException {
        List<byte[]> extensions = new ArrayList<>();
        extensions.add(critical(BASIC_CONSTRAINTS, Der.sequence()));
        extensions.add(critical(KEY_USAGE, DIGITAL_SIGNATURE));
        extensions.add(
                extension(
                        EXTENDED_KEY_USAGE,
                        Der.sequence(hosts.isEmpty() ? CLIENT_AUTH : SERVER_AUTH)));
        if (!hosts.isEmpty()) {
            byte[][] names = hosts.stream().map(CertificateEncoder::host).toArray(byte[][]::new);
            extensions.add(extension(ALTERNATIVE_NAMES, Der.sequence(names)));
        }
        byte[] issuerKeyId = issuer.getExtensionValue("2.5.29." + SUBJECT_KEY_ID);
        if (issuerKeyId != null) {
            // The identifier is in two octet strings.
            byte[] id =
                    Der.fields(Der.fields(issuerKeyId).getFirst().content()).getFirst().content();
            extensions.add(extension(AUTHORITY_KEY_ID, Der.sequence(Der.tagged(0x80, id))));
        }
        return sign(
                issuer.getSubjectX500Principal().getEncoded(),
                issuerKey,
                name(commonName),
                key,
                validity(issuer.getNotBefore().toInstant(), notAfter),
                extensions);
    }

    private static X509Certificate sign(
            byte[] issuer,
            PrivateKey issuerKey,
            byte[] subject,
            PublicKey key,
            byte[] validity,
            List<byte[]> extensions)
            throws GeneralSecurityException {
        record Algorithm(String name, String identifier) {}
        Algorithm algorithm =
                switch (issuerKey.getAlgorithm()) {
                    case "EC" -> new Algorithm("SHA256withECDSA", "300a06082a8648ce3d040302");
                    case "RSA" -> new Algorithm("SHA256withRSA", "300d06092a864886f70d01010b0500");
                    default ->
                            throw new GeneralSecurityException(
                                    "the CA has a key of type %s, which browsers reject; use an ECDSA or RSA key"
                                            .formatted(issuerKey.getAlgorithm()));
                };
        byte[] identifier = HEX.parseHex(algorithm.identifier);
        byte[] keyHash = Sha256.newDigest().digest(key.getEncoded());
        List<byte[]> all = new ArrayList<>(extensions);
        all.add(extension(SUBJECT_KEY_ID, Der.octetString(Arrays.copyOf(keyHash, KEY_ID_BYTES))));
        BigInteger serial = new BigInteger(SERIAL_BITS, new SecureRandom()).setBit(0);
        byte[] body =
                Der.sequence(
                        VERSION_3,
                        Der.tagged(2, serial.toByteArray()),
                        identifier,
                        issuer,
                        validity,
                        subject,
                        key.getEncoded(),
                        Der.tagged(0xa3, Der.sequence(all.toArray(byte[][]::new))));
        Signature signer = Signature.getInstance(algorithm.name);
        signer.initSign(issuerKey);
        signer.update(body);
        return Pem.certificate(Der.sequence(body, identifier, Der.bitString(signer.sign())));
    }

    private static byte[] name(String commonName) {
        byte[] value = Der.tagged(0x0c, commonName.getBytes(UTF_8));
        return Der.sequence(Der.tagged(0x31, Der.sequence(COMMON_NAME, value)));
    }

    private static byte[] host(String host) {
        return IpLiteral.parse(IpLiteral.withoutZone(host))
                .map(address -> Der.tagged(0x87, address.getAddress()))
                .orElseGet(() -> Der.tagged(0x82, host.getBytes(US_ASCII)));
    }

    private static byte[] validity(Instant notBefore, Instant notAfter) {
        return Der.sequence(time(notBefore), time(notAfter));
    }

    private static byte[] time(Instant instant) {
        var time = instant.atOffset(ZoneOffset.UTC);
        boolean isShort = time.getYear() < FIRST_YEAR_OF_GENERALIZED_TIME;
        String pattern = (isShort ? "uu" : "uuuu") + "MMddHHmmss'Z'";
        String text = DateTimeFormatter.ofPattern(pattern, Locale.ROOT).format(time);
        return Der.tagged(isShort ? 0x17 : 0x18, text.getBytes(US_ASCII));
    }

    private static byte[] extension(int arc, byte[] value) {
        return Der.sequence(identifier(arc), Der.octetString(value));
    }

    private static byte[] critical(int arc, byte[] value) {
        return Der.sequence(identifier(arc), TRUE, Der.octetString(value));
    }

    private static byte[] identifier(int arc) {
        return Der.tagged(6, new byte[] {0x55, 0x1d, (byte) arc});
    }
}
