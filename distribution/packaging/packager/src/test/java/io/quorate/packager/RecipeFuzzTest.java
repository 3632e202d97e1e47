package io.quorate.packager;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.cli.system.DistributionConfig;
import io.quorate.fuzz.FuzzInputs;
import io.quorate.fuzz.FuzzTarget;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Fuzz targets for the recipe and the {@code distribution.conf} generated from it. */
class RecipeFuzzTest {
    private final Path directory = FuzzInputs.createScratchDirectory();

    @FuzzTarget(
            allowedExceptions = {PackagingException.class, IOException.class},
            maxLength = 1024,
            saveGeneratedInputs = false)
    void recipe(byte[] input) throws IOException {
        Recipe.read(Files.write(directory.resolve("recipe.yaml"), input), "0.7.0")
                .distributionConfig();
    }

    static List<String> recipeSeeds() {
        return List.of(
                """
                name: acme-store
                product: "Acme\\x20Store"
                version: 1.10-rc.1
                license-texts: ["recipe.yaml"]
                without:
                  - !!str backends/xodus
                defaults:
                  listen-client-urls: &urls [http://a:1, 'http://b:1']
                  advertise-client-urls: *urls
                  storage-setting: [rocks.a=1, rocks.b=2]
                """);
    }

    @Test
    void longNameAndVersionDoNotOverflowTheStack() throws IOException {
        recipe(("name: aa" + "-a".repeat(50_000)).getBytes(UTF_8));
        recipe(("name: aa\nversion: 1" + ".1".repeat(50_000)).getBytes(UTF_8));
    }

    @Test
    void invalidLicensePathIsRejected() {
        assertRejected("license-texts: \"a\\0\"", "license-texts");
    }

    @Test
    void deepNestingAndNestedAliasesAreRejectedBeforeLoading() {
        assertRejected("plugins: " + "[".repeat(101) + "]".repeat(101), "levels deep");
        assertRejected("plugins: &a [a]\nwithout: &b [*a]", "alias");
    }

    @Test
    void emptyValueIsTheSameAsAnOmittedKey() throws IOException {
        Path file = directory.resolve("recipe.yaml");
        Recipe expected = Recipe.read(Files.writeString(file, "name: acme"), "0.7.0");
        for (String key : List.of("version", "product", "without", "plugins", "defaults")) {
            Files.writeString(file, "name: acme\n" + key + ":\n");
            assertEquals(expected, Recipe.read(file, "0.7.0"), key);
        }
    }

    @Test
    void emptyDocumentKeyOrListEntryIsRejected() {
        assertThrows(PackagingException.class, () -> recipe("---\n".getBytes(UTF_8)));
        assertRejected("plugins:\n  -\n", "each entry of plugins");
        assertRejected("defaults:\n  ?\n  : a\n", "a key in defaults");
    }

    @Test
    void everyTruncationIsAcceptedOrRejectedWithAMessage() throws IOException {
        String text = recipeSeeds().getFirst();
        for (int length = 0; length < text.length(); length++) {
            try {
                recipe(text.substring(0, length).getBytes(UTF_8));
            } catch (PackagingException e) {
                assertFalse(e.getMessage().isBlank());
            }
        }
    }

    private void assertRejected(String lines, String reason) {
        byte[] input = ("name: acme\n" + lines).getBytes(UTF_8);
        String message = assertThrows(PackagingException.class, () -> recipe(input)).getMessage();
        assertTrue(message.contains(reason), message);
    }

    @FuzzTarget(allowedExceptions = IOException.class, maxLength = 512)
    void distributionConf(byte[] input) throws IOException {
        Path file = directory.resolve(DistributionConfig.FILE);
        Files.createDirectories(file.getParent());
        Files.write(file, input);
        DistributionConfig config = DistributionConfig.load(Optional.of(directory));
        config.writeTo(directory);
        assertEquals(
                config, assertDoesNotThrow(() -> DistributionConfig.load(Optional.of(directory))));
    }

    static List<String> distributionConfSeeds() {
        return List.of("# comment\n\nProduct: Acme 1.0\n--storage-setting=rocks.a=1\n");
    }
}
