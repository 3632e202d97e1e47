package io.quorate.api.tls.pem;

import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;

import javax.crypto.Cipher;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * An encrypted PKCS #8 key (RFC 8018, appendix A), with its parameters in the terms of the JCA. The
 * JDK's {@code EncryptedPrivateKeyInfo} depends on algorithm names that only SunJCE has.
 */
final class Pbes2 {
    private static final String PBES2 = "2a864886f70d01050d";
    private static final String PBKDF2 = "2a864886f70d01050c";
    private static final String DES_EDE3_CBC = "2a864886f70d0307";
    private static final int MAX_ITERATION_BITS = 24;

    private final String prf;
    private final byte[] salt;
    private final int iterations;
    private final String algorithm;
    private final int bits;
    private final byte[] iv;
    private final byte[] ciphertext;

    /**
     * Parses the fields of an {@code EncryptedPrivateKeyInfo}.
     *
     * @throws NoSuchAlgorithmException if the scheme is unsupported
     * @throws IndexOutOfBoundsException if a field is missing
     */
    Pbes2(List<Der.Field> info) throws IOException, GeneralSecurityException {
        if (!oid(info.get(0)).equals(PBES2)) throw new NoSuchAlgorithmException();
        List<Der.Field> scheme = Der.fields(parameters(info.get(0)));
        if (!oid(scheme.get(0)).equals(PBKDF2)) throw new NoSuchAlgorithmException();
        List<Der.Field> kdf = Der.fields(parameters(scheme.get(0)));
        prf =
                switch (kdf.size() > 2 && kdf.getLast().tag() == 0x30 ? oid(kdf.getLast()) : "") {
                    case "", "2a864886f70d0207" -> "PBKDF2WithHmacSHA1";
                    case "2a864886f70d0209" -> "PBKDF2WithHmacSHA256";
                    case "2a864886f70d020a" -> "PBKDF2WithHmacSHA384";
                    case "2a864886f70d020b" -> "PBKDF2WithHmacSHA512";
                    default -> throw new NoSuchAlgorithmException();
                };
        bits =
                switch (oid(scheme.get(1))) {
                    case "608648016503040102" -> 128;
                    case "608648016503040116", DES_EDE3_CBC -> 192;
                    case "60864801650304012a" -> 256;
                    default -> throw new NoSuchAlgorithmException();
                };
        algorithm = oid(scheme.get(1)).equals(DES_EDE3_CBC) ? "DESede" : "AES";
        BigInteger count = new BigInteger(1, kdf.get(1).content());
        if (count.bitLength() > MAX_ITERATION_BITS) {
            throw new IOException("it needs more than 16 million iterations");
        }
        iterations = count.intValue();
        salt = kdf.get(0).content();
        iv = parameters(scheme.get(1));
        ciphertext = info.get(1).content();
    }

    /** Returns the unencrypted PKCS #8 encoding. */
    byte[] decrypt(String passphrase) throws GeneralSecurityException {
        var spec = new PBEKeySpec(passphrase.toCharArray(), salt, iterations, bits);
        byte[] key = SecretKeyFactory.getInstance(prf).generateSecret(spec).getEncoded();
        Cipher cipher = Cipher.getInstance(algorithm + "/CBC/PKCS5Padding");
        cipher.init(
                Cipher.DECRYPT_MODE, new SecretKeySpec(key, algorithm), new IvParameterSpec(iv));
        return cipher.doFinal(ciphertext);
    }

    private static String oid(Der.Field algorithm) throws IOException {
        return HexFormat.of().formatHex(Der.fields(algorithm.content()).get(0).content());
    }

    private static byte[] parameters(Der.Field algorithm) throws IOException {
        return Der.fields(algorithm.content()).get(1).content();
    }
}
