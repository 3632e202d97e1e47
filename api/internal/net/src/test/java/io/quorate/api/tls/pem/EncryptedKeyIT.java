package io.quorate.api.tls.pem;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Decrypts the keys that OpenSSL writes. */
@Tag("ci")
final class EncryptedKeyIT {
    @TempDir Path directory;
    private Optional<Path> passphrase = Optional.empty();

    @BeforeEach
    void createKey() throws Exception {
        passphrase = Optional.of(Files.writeString(directory.resolve("pass"), " s\u00e9same \n"));
        openssl("genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out plain");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "-v2 aes128 -v2prf hmacWithSHA1",
                "-v2 aes192 -v2prf hmacWithSHA384",
                "-v2 des3 -v2prf hmacWithSHA512"
            })
    void keyNeedsItsPassphrase(String options) throws Exception {
        byte[] key = openssl("pkcs8 -topk8 -in plain -passout file:pass " + options);
        assertEquals(
                Pem.privateKey(directory.resolve("plain")), Pem.privateKey("key", key, passphrase));
        Files.writeString(passphrase.get(), "sesame");
        assertFails(key, "wrong passphrase");
        Files.writeString(passphrase.get(), "\n");
        assertFails(key, "is empty");
        passphrase = Optional.empty();
        assertFails(key, "--key-passphrase-file");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\ufeffsesame\n", "\nsesame\n\n", "sesame \n", "sesame\n# comment\n"})
    void fileOpensKeysOfTheTypedPassphraseAndOfOpenSslsReading(String text) throws Exception {
        Files.writeString(passphrase.get(), text);
        for (String source :
                text.startsWith("\n")
                        ? new String[] {"pass:sesame"}
                        : new String[] {"pass:sesame", "file:pass"}) {
            byte[] key = openssl("pkcs8 -topk8 -in plain -passout " + source);
            assertEquals("EC", Pem.privateKey("key", key, passphrase).getAlgorithm());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"pkcs8 -topk8 -scrypt", "pkcs8 -topk8 -v1 PBE-SHA1-3DES", "ec -aes256"})
    void unsupportedSchemeCanBeConverted(String command) throws Exception {
        openssl(command + " -in plain -passout pass:previous -out old");
        assertFails(Pem.read(directory.resolve("old")), "convert it with openssl pkcs8 -topk8");
        byte[] key = openssl("pkcs8 -topk8 -in old -passin pass:previous -passout file:pass");
        assertEquals("EC", Pem.privateKey("key", key, passphrase).getAlgorithm());
    }

    @Test
    @Tag("nightly")
    void iterationCountIsLimited() throws Exception {
        byte[] key = openssl("pkcs8 -topk8 -in plain -passout file:pass -iter " + (1 << 24));
        assertFails(key, "more than 16 million iterations");
    }

    private void assertFails(byte[] key, String error) {
        var e = assertThrows(IOException.class, () -> Pem.privateKey("key", key, passphrase));
        assertTrue(e.getMessage().contains(error), e::getMessage);
    }

    private byte[] openssl(String arguments) throws Exception {
        Process process =
                new ProcessBuilder(("openssl " + arguments).split(" "))
                        .directory(directory.toFile())
                        .start();
        byte[] output = process.getInputStream().readAllBytes();
        assertEquals(0, process.waitFor());
        return output;
    }
}
