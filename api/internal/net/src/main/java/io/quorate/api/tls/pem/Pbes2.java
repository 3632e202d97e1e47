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
 * Passes the parameters of an encrypted PKCS #8 key (RFC 8018, appendix A) to the JCA. The JDK's
 * {@code EncryptedPrivateKeyInfo} depends on algorithm names that only SunJCE has.
 */
final class Pbes2 {
    private static final String PBES2 = "2a864886f70d01050d";
    private static final String PBKDF2 = "2a864886f70d01050c";
    private static final String DES_EDE3_CBC = "2a864886f70d0307";

    private Pbes2() {}

    /**
     * Decrypts the fields of an {@code EncryptedPrivateKeyInfo}.
     *
     * @throws NoSuchAlgorithmException if the scheme is unsupported
     * @throws IndexOutOfBoundsException if a field is missing
     */
    static byte[] decrypt(List<Der.Field> info, String passphrase)
            throws IOException, GeneralSecurityException {
        if (!oid(info.get(0)).equals(PBES2)) throw new NoSuchAlgorithmException();
        List<Der.Field> scheme = Der.fields(parameters(info.get(0)));
        if (!oid(scheme.get(0)).equals(PBKDF2)) throw new NoSuchAlgorithmException();
        List<Der.Field> kdf = Der.fields(parameters(scheme.get(0)));
        String prf =
                switch (kdf.getLast().tag() == 0x30 ? oid(kdf.getLast()) : "") {
                    case "", "2a864886f70d0207" -> "PBKDF2WithHmacSHA1";
                    case "2a864886f70d0209" -> "PBKDF2WithHmacSHA256";
                    case "2a864886f70d020a" -> "PBKDF2WithHmacSHA384";
                    case "2a864886f70d020b" -> "PBKDF2WithHmacSHA512";
                    default -> throw new NoSuchAlgorithmException();
                };
        int bits =
                switch (oid(scheme.get(1))) {
                    case "608648016503040102" -> 128;
                    case "608648016503040116", DES_EDE3_CBC -> 192;
                    case "60864801650304012a" -> 256;
                    default -> throw new NoSuchAlgorithmException();
                };
        String algorithm = oid(scheme.get(1)).equals(DES_EDE3_CBC) ? "DESede" : "AES";
        int iterations = new BigInteger(kdf.get(1).content()).intValue();
        var spec = new PBEKeySpec(passphrase.toCharArray(), kdf.get(0).content(), iterations, bits);
        byte[] key = SecretKeyFactory.getInstance(prf).generateSecret(spec).getEncoded();
        var iv = new IvParameterSpec(parameters(scheme.get(1)));
        Cipher cipher = Cipher.getInstance(algorithm + "/CBC/PKCS5Padding");
        cipher.init(Cipher.DECRYPT_MODE, new SecretKeySpec(key, algorithm), iv);
        return cipher.doFinal(info.get(1).content());
    }

    private static String oid(Der.Field algorithm) throws IOException {
        return HexFormat.of().formatHex(Der.fields(algorithm.content()).get(0).content());
    }

    private static byte[] parameters(Der.Field algorithm) throws IOException {
        return Der.fields(algorithm.content()).get(1).content();
    }
}
