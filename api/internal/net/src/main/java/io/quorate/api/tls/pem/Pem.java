package io.quorate.api.tls.pem;

import io.quorate.api.common.TextFiles;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.EdECPrivateKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.RSAPrivateKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

import javax.crypto.BadPaddingException;

/**
 * Reads certificates and keys from PEM files (RFC 7468), in the formats that OpenSSL and Go write.
 */
public final class Pem {
    private static final String BEGIN = "-----BEGIN ";
    private static final String END = "-----END ";
    private static final String DASHES = "-----";
    private static final Pattern BOUNDARY =
            Pattern.compile(BEGIN + "|" + END + "|(BEGIN|END) CERTIFICATE");

    /** The byte order mark of UTF-8, read as ISO 8859-1. */
    private static final String BOM = "\u00ef\u00bb\u00bf";

    /** RFC 7468, section 5.1: the label of certificates, and its historical forms. */
    private static final List<String> CERTIFICATE_LABELS =
            List.of("CERTIFICATE", "X509 CERTIFICATE", "X.509 CERTIFICATE");

    private static final int INTEGER = 2;
    private static final int OCTET_STRING = 4;
    private static final int SEQUENCE = 0x30;

    private static final List<String> KEY_ALGORITHMS = List.of("RSA", "EC", "EdDSA");

    private static final byte[] VERSION_0 = {2, 1, 0};

    /** The DER encoding of {@code SEQUENCE { rsaEncryption, NULL }}. */
    private static final byte[] RSA_ALGORITHM_ID = {
        0x30, 13, 6, 9, 0x2a, (byte) 0x86, 0x48, (byte) 0x86, (byte) 0xf7, 13, 1, 1, 1, 5, 0
    };

    /** The DER encoding of the object identifier {@code id-ecPublicKey}. */
    private static final byte[] EC_PUBLIC_KEY_OID = {
        6, 7, 0x2a, (byte) 0x86, 0x48, (byte) 0xce, 0x3d, 2, 1
    };

    private Pem() {}

    private record Block(String label, boolean encrypted, byte[] der) {}

    /**
     * Reads all certificates in a file.
     *
     * @throws IOException if the file cannot be read, is damaged or has no certificate; the message
     *     matches Go's where that is informative
     * @throws GeneralSecurityException if a certificate is malformed
     */
    public static List<X509Certificate> certificates(Path file)
            throws IOException, GeneralSecurityException {
        return certificates(file, read(file));
    }

    /** Parses all certificates in the content of a file. */
    public static List<X509Certificate> certificates(Path fileName, byte[] file)
            throws IOException, GeneralSecurityException {
        if (hasDamagedBlock(file)) {
            throw new IOException(
                    fileName
                            + " has a PEM block that is damaged, incomplete, indented or not in ASCII; replace the block, or remove it");
        }
        List<X509Certificate> certificates = new ArrayList<>();
        for (byte[] der : encodedCertificates(file)) {
            try {
                certificates.add(certificate(der));
            } catch (CertificateException e) {
                throw unparsable(fileName, certificates.size() + 1, e);
            }
        }
        if (certificates.isEmpty()) {
            throw new IOException(fileName + " contains no PEM certificate");
        }
        return certificates;
    }

    private static CertificateException unparsable(Path file, int number, Exception cause) {
        String reason = String.valueOf(cause.getMessage());
        // Go accepts an empty name, although RFC 5280, section 4.1.2, forbids it for a CA.
        String remedy =
                reason.matches("(?is).*(empty (issuer|subject)|subject field is empty).*")
                        ? "issue it, and its CA, with a subject such as /CN=etcd-ca"
                        : "replace it, or remove it from the file";
        return new CertificateException(
                "cannot parse certificate %d of %s (%s); %s"
                        .formatted(number, file, reason, remedy),
                cause);
    }

    /** Returns the DER encoding of each certificate in a file; possibly none. */
    public static List<byte[]> encodedCertificates(byte[] content) {
        return parseBlocks(content).stream()
                .filter(block -> CERTIFICATE_LABELS.contains(block.label()))
                .map(Block::der)
                .toList();
    }

    public static X509Certificate certificate(byte[] der) throws GeneralSecurityException {
        return (X509Certificate)
                CertificateFactory.getInstance("X.509")
                        .generateCertificate(new ByteArrayInputStream(der));
    }

    /**
     * Reads the first private key in a file, which must be unencrypted PKCS #8, PKCS #1 or SEC 1.
     * As in Go, the content determines the format, and any label that ends in {@code PRIVATE KEY}
     * is accepted.
     *
     * @throws IOException if the file cannot be read or contains no private key
     * @throws GeneralSecurityException if the key type is unsupported
     */
    public static PrivateKey privateKey(Path file) throws IOException, GeneralSecurityException {
        return privateKey(file.toString(), read(file));
    }

    /**
     * Like {@link #privateKey(Path)}, for content that has already been read.
     *
     * @param fileName the file name, for error messages
     */
    public static PrivateKey privateKey(String fileName, byte[] file)
            throws IOException, GeneralSecurityException {
        return decodePrivateKey(fileName, toPkcs8(fileName, file));
    }

    /**
     * Like {@link #privateKey(String, byte[])}, but also accepts encrypted PKCS #8.
     *
     * @param passphraseFile read only if the key is encrypted
     */
    public static PrivateKey privateKey(String fileName, byte[] file, Optional<Path> passphraseFile)
            throws IOException, GeneralSecurityException {
        Block block = privateKeyBlock(fileName, file);
        if (!block.encrypted()) return privateKey(fileName, file);
        if (passphraseFile.isEmpty()) {
            throw new IOException(
                    fileName
                            + " is encrypted; decrypt it with openssl pkey, or set --key-passphrase-file on a member or proxy");
        }
        List<String> passphrases = TextFiles.readSecretCandidates(passphraseFile.get());
        String prefix = "cannot decrypt " + fileName + ": ";
        try {
            if (!block.label().startsWith("ENCRYPTED ")) throw new NoSuchAlgorithmException();
            var encrypted = new Pbes2(sequenceFields(block.der()));
            return decodePrivateKey(fileName, decrypt(encrypted, passphrases));
        } catch (BadPaddingException e) {
            throw new IOException(prefix + "wrong passphrase in " + passphraseFile.get(), e);
        } catch (NoSuchAlgorithmException e) {
            throw new IOException(
                    prefix
                            + "unsupported scheme, such as scrypt or DEK-Info; convert it with openssl pkcs8 -topk8",
                    e);
        } catch (IOException | GeneralSecurityException | RuntimeException | AssertionError e) {
            // Bouncy Castle FIPS rejects weak parameters with an AssertionError.
            throw new IOException(prefix + e.getMessage() + "; encrypt the key again", e);
        }
    }

    private static byte[] decrypt(Pbes2 encrypted, List<String> passphrases)
            throws GeneralSecurityException {
        for (String passphrase : passphrases) {
            try {
                byte[] pkcs8 = encrypted.decrypt(passphrase);
                // One wrong passphrase in 256 yields valid padding.
                if (!sequenceFields(pkcs8).isEmpty()) return pkcs8;
            } catch (BadPaddingException e) {
                // Try the next passphrase.
            }
        }
        throw new BadPaddingException();
    }

    /**
     * Parses the first public key in a file: a SubjectPublicKeyInfo, a PKCS #1 key, or the key of a
     * certificate.
     *
     * @param fileName the file name, for error messages
     * @throws IOException if there is no public key
     * @throws GeneralSecurityException if the key type is unsupported
     */
    public static PublicKey publicKey(String fileName, byte[] content)
            throws IOException, GeneralSecurityException {
        for (Block block : parseBlocks(content)) {
            switch (block.label()) {
                case "PUBLIC KEY" -> {
                    return decodePublicKey(fileName, block.der());
                }
                case "RSA PUBLIC KEY" -> {
                    return decodePublicKey(
                            fileName, Der.sequence(RSA_ALGORITHM_ID, Der.bitString(block.der())));
                }
                case "CERTIFICATE" -> {
                    return certificate(block.der()).getPublicKey();
                }
                default -> {
                    // The file may also contain curve parameters.
                }
            }
        }
        throw new IOException(fileName + " contains no PEM public key");
    }

    /**
     * Returns the public key that corresponds to the first private key in a file. The result is
     * empty if an EC key omits its public point, which OpenSSL and Go always include.
     *
     * @param fileName the file name, for error messages
     * @throws IOException if there is no private key
     * @throws GeneralSecurityException if the key type is unsupported
     */
    public static Optional<PublicKey> derivePublicKey(String fileName, byte[] content)
            throws IOException, GeneralSecurityException {
        byte[] pkcs8 = toPkcs8(fileName, content);
        return switch (decodePrivateKey(fileName, pkcs8)) {
            case RSAPrivateCrtKey rsa ->
                    Optional.of(
                            KeyFactory.getInstance("RSA")
                                    .generatePublic(
                                            new RSAPublicKeySpec(
                                                    rsa.getModulus(), rsa.getPublicExponent())));
            case ECPrivateKey ec -> readEcPublicKey(fileName, pkcs8);
            case EdECPrivateKey ed -> Optional.of(derivePublicKey(ed));
            default -> Optional.empty();
        };
    }

    /** Reads the public point from the optional field [1] of SEC 1 (RFC 5915). */
    private static Optional<PublicKey> readEcPublicKey(String fileName, byte[] pkcs8)
            throws IOException, GeneralSecurityException {
        byte[] algorithm = Der.findFieldContent(pkcs8, 0x30).orElseThrow();
        Optional<byte[]> point =
                Der.findFieldContent(Der.findFieldContent(pkcs8, 4).orElseThrow(), 0xa1);
        return point.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        decodePublicKey(
                                fileName, Der.sequence(Der.sequence(algorithm), point.get())));
    }

    /**
     * Derives an EdDSA public key, which key files do not store (RFC 8032 §5.1.5). The JDK computes
     * it only while generating a key pair, so this supplies the private key as the generator's
     * random input.
     */
    private static PublicKey derivePublicKey(EdECPrivateKey key) throws GeneralSecurityException {
        byte[] seed = key.getBytes().orElseThrow();
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EdDSA");
        generator.initialize(key.getParams(), new FixedBytesRandom(seed));
        return generator.generateKeyPair().getPublic();
    }

    private static final class FixedBytesRandom extends SecureRandom {
        private static final long serialVersionUID = 1;
        private final byte[] fixedBytes;

        FixedBytesRandom(byte[] bytes) {
            fixedBytes = bytes;
        }

        @Override
        public void nextBytes(byte[] bytes) {
            System.arraycopy(fixedBytes, 0, bytes, 0, bytes.length);
        }
    }

    public static byte[] read(Path file) throws IOException {
        try {
            return Files.readAllBytes(file);
        } catch (NoSuchFileException e) {
            throw new IOException("open " + file + ": no such file or directory", e);
        } catch (AccessDeniedException e) {
            throw new IOException("open " + file + ": permission denied", e);
        }
    }

    /**
     * Returns the content of every block in a text, except those that are commented out with {@code
     * #}.
     *
     * @throws IOException if a block is malformed
     */
    static List<byte[]> allBlocks(String text) throws IOException {
        byte[] content = text.getBytes(StandardCharsets.ISO_8859_1);
        if (hasDamagedBlock(content)) throw new IOException("a PEM block is malformed");
        return parseBlocks(content).stream().map(Block::der).toList();
    }

    /** Returns whether {@link #parseBlocks} skips a block that is not commented out. */
    private static boolean hasDamagedBlock(byte[] content) {
        // Without the NUL bytes, the boundaries of a block in UTF-16 count too.
        long boundaries =
                new String(content, StandardCharsets.ISO_8859_1)
                        .replace("\0", "")
                        .replace(BOM, "")
                        .lines()
                        .filter(line -> !line.stripLeading().startsWith("#"))
                        .filter(line -> BOUNDARY.matcher(line).find())
                        .count();
        return boundaries != 2L * parseBlocks(content).size();
    }

    /**
     * Splits a file like Go's {@code pem.Decode}: boundaries count only at the start of a line, so
     * a block can be commented out, and malformed blocks are skipped.
     */
    private static List<Block> parseBlocks(byte[] content) {
        String text = new String(content, StandardCharsets.ISO_8859_1);
        List<Block> blocks = new ArrayList<>();
        String label = null;
        List<String> body = new ArrayList<>();
        for (String rawLine : text.replace(BOM, "").split("\n")) {
            String line = rawLine.stripTrailing();
            if (line.startsWith(BEGIN) && line.endsWith(DASHES)) {
                label = line.substring(BEGIN.length(), line.length() - DASHES.length());
                body.clear();
            } else if (label != null && line.startsWith(END)) {
                if (line.equals(END + label + DASHES)) block(label, body).ifPresent(blocks::add);
                label = null;
            } else if (label != null) {
                body.add(line);
            }
        }
        return blocks;
    }

    /** Decodes the lines between the boundaries: optional headers (RFC 1421), then Base64. */
    private static Optional<Block> block(String label, List<String> lines) {
        List<String> headers = lines.stream().takeWhile(line -> line.contains(":")).toList();
        boolean encrypted =
                label.startsWith("ENCRYPTED ")
                        || headers.stream().anyMatch(header -> header.startsWith("DEK-Info"));
        String base64 = String.join("", lines.subList(headers.size(), lines.size()));
        try {
            byte[] der = Base64.getDecoder().decode(base64.replaceAll("[ \t\r]", ""));
            return Optional.of(new Block(label, encrypted, der));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static Block privateKeyBlock(String fileName, byte[] content) throws IOException {
        for (Block block : parseBlocks(content)) {
            // The file may also contain certificates and curve parameters.
            if ((" " + block.label()).endsWith(" PRIVATE KEY")) return block;
        }
        throw new IOException(fileName + " contains no PEM private key");
    }

    /** Returns the first private key in a file, converted to PKCS #8. */
    private static byte[] toPkcs8(String fileName, byte[] content) throws IOException {
        Block block = privateKeyBlock(fileName, content);
        if (block.encrypted()) {
            throw new IOException(fileName + " is encrypted; decrypt it with openssl pkey");
        }
        // All three formats are a sequence that starts with a version.
        List<Der.Field> fields = sequenceFields(block.der());
        return switch (fields.size() < 2 ? 0 : fields.get(1).tag()) {
            case SEQUENCE -> block.der();
            case INTEGER -> wrapInPkcs8(RSA_ALGORITHM_ID, block.der());
            case OCTET_STRING ->
                    wrapInPkcs8(ecAlgorithmIdentifier(fileName, block.der()), block.der());
            default ->
                    throw new IOException(
                            "tls: failed to parse private key: "
                                    + fileName
                                    + " is not in PKCS #8, PKCS #1 or SEC 1 format");
        };
    }

    /** Returns the fields of a DER sequence; none if the bytes are something else. */
    private static List<Der.Field> sequenceFields(byte[] der) {
        try {
            List<Der.Field> values = Der.fields(der);
            boolean isSequence = !values.isEmpty() && values.getFirst().tag() == SEQUENCE;
            return isSequence ? Der.fields(values.getFirst().content()) : List.of();
        } catch (IOException e) {
            return List.of();
        }
    }

    /**
     * Reads an RSA key with more than two primes (RFC 8017, appendix A.1.2), which Go accepts and
     * the JDK does not parse. The modulus and the private exponent suffice for signing.
     */
    private static Optional<RSAPrivateKeySpec> parseMultiPrimeRsaKey(byte[] pkcs8) {
        List<Der.Field> pkcs8Fields = sequenceFields(pkcs8);
        if (pkcs8Fields.size() < 3
                || !Arrays.equals(Der.sequence(pkcs8Fields.get(1).content()), RSA_ALGORITHM_ID)) {
            return Optional.empty();
        }
        List<Der.Field> keyFields = sequenceFields(pkcs8Fields.get(2).content());
        if (keyFields.size() < 4
                || !Arrays.equals(keyFields.getFirst().content(), new byte[] {1})) {
            return Optional.empty();
        }
        return Optional.of(
                new RSAPrivateKeySpec(
                        new BigInteger(1, keyFields.get(1).content()),
                        new BigInteger(1, keyFields.get(3).content())));
    }

    private static PrivateKey decodePrivateKey(String fileName, byte[] pkcs8)
            throws GeneralSecurityException {
        Optional<RSAPrivateKeySpec> multiPrimeKeySpec = parseMultiPrimeRsaKey(pkcs8);
        if (multiPrimeKeySpec.isPresent()) {
            return KeyFactory.getInstance("RSA").generatePrivate(multiPrimeKeySpec.get());
        }
        for (String algorithm : KEY_ALGORITHMS) {
            try {
                return KeyFactory.getInstance(algorithm)
                        .generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
            } catch (InvalidKeySpecException e) {
                // Try the next algorithm.
            }
        }
        throw new GeneralSecurityException(fileName + " is not an RSA, EC or Ed25519 key");
    }

    private static PublicKey decodePublicKey(String fileName, byte[] der)
            throws GeneralSecurityException {
        for (String algorithm : KEY_ALGORITHMS) {
            try {
                return KeyFactory.getInstance(algorithm)
                        .generatePublic(new X509EncodedKeySpec(der));
            } catch (InvalidKeySpecException e) {
                // Try the next algorithm.
            }
        }
        throw new GeneralSecurityException(fileName + " is not an RSA, EC or Ed25519 key");
    }

    /**
     * Wraps a PKCS #1 or SEC 1 key in PKCS #8: version, algorithm, and the key as an octet string.
     */
    private static byte[] wrapInPkcs8(byte[] algorithm, byte[] key) {
        return Der.sequence(VERSION_0, algorithm, Der.octetString(key));
    }

    /**
     * Reads the curve from the optional field [0] of SEC 1 (RFC 5915), which all common tools
     * write.
     */
    private static byte[] ecAlgorithmIdentifier(String fileName, byte[] sec1) throws IOException {
        byte[] curve =
                Der.findFieldContent(sec1, 0xa0)
                        .orElseThrow(() ->
                                new IOException(
                                        fileName
                                                + " does not name its curve; rewrite it with"
                                                + " openssl pkey"));
        return Der.sequence(EC_PUBLIC_KEY_OID, curve);
    }

    /** Encodes one PEM block, with the same line length as OpenSSL and Go. */
    public static String block(String label, byte[] der) {
        String lines = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        return "-----BEGIN " + label + "-----\n" + lines + "\n-----END " + label + "-----\n";
    }
}
