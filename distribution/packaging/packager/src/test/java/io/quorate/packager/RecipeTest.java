package io.quorate.packager;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.Product;
import io.quorate.cli.system.DistributionConfig;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Tests recipe parsing and validation. */
class RecipeTest {
    @TempDir Path directory;

    @Test
    void nameOnlyRecipeUsesBaseVersionAndNoDefaults() throws IOException {
        Recipe recipe = readRecipe("name: acme");
        assertEquals("0.7.0", recipe.version());
        assertEquals(DistributionConfig.EMPTY, recipe.distributionConfig());
    }

    @Test
    void labelsAndDefaultsRoundTripThroughDistributionConf() throws IOException {
        Recipe recipe =
                readRecipe(
                        """
                        name: acme
                        product: Acme Store
                        version: 1.10
                        support: help@acme.example
                        defaults:
                          log-outputs: [stderr, acme.log]
                          storage-setting: [rocks.a=1, rocks.b=2]
                        """);
        Files.createDirectory(directory.resolve("lib"));
        recipe.distributionConfig().writeTo(directory);
        DistributionConfig loadedConfig = DistributionConfig.load(Optional.of(directory));
        assertEquals(
                List.of("Product: Acme Store 1.10", "Support: help@acme.example"),
                loadedConfig.labels());
        assertEquals(List.of("stderr,acme.log"), loadedConfig.defaultValues("log-outputs"));
        assertEquals(
                List.of("rocks.a=1", "rocks.b=2"), loadedConfig.defaultValues("storage-setting"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "version: 1 | it must look like acme-store",
                "name: Acme Store | it must look like acme-store",
                "{name: acme, version: v1} | it must look like 1.2.0",
                "{name: acme, licence: MIT} | did you mean \"license\"?",
                "{name: acme, product: \"a\\nb\"} | product must be one line",
                "{name: acme, defaults: [a]} | defaults must be a mapping",
                "{name: acme, license-texts: [EULA]} | EULA is not a file",
                "{name: acme, name: other} | duplicate key"
            })
    void invalidRecipeIsRejected(String yaml, String expectedMessage) {
        String message =
                assertThrows(PackagingException.class, () -> readRecipe(yaml)).getMessage();
        assertTrue(message.contains(expectedMessage), message);
    }

    @ParameterizedTest
    @CsvSource({"ISO-8859-1", "UTF-16", "UTF-16LE"})
    void recipeThatIsNotUtf8IsRejectedByName(Charset charset) throws IOException {
        Path file = directory.resolve("acme.yml");
        Files.writeString(file, "name: acme\nproduct: Café\n", charset);
        assertEquals(
                file + " is not UTF-8 text; save it as UTF-8",
                assertThrows(PackagingException.class, () -> Recipe.read(file, "1")).getMessage());
    }

    @Test
    void otherNamesAreDerivedFromTheServers() throws IOException {
        assertEquals(
                new Product(
                        "acme",
                        "0.7.0",
                        "store",
                        "storectl",
                        "storeutl",
                        "store",
                        "keeper",
                        "store",
                        3379,
                        2380),
                readRecipe(
                                "{name: acme, names: {server: store, user: keeper}, ports: {client: 3379}}")
                        .identity());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    names: {client: acmectl} | needs the key server
                    names: {server: acme, usr: a} | did you mean
                    names: {server: 'a;b'} | invalid server
                    names: {server: acme, directory: etcd} | a name of your own
                    names: {server: acme, client: acme} | must differ
                    ports: {client: 2380} | invalid client port
                    ports: {client: 3000, peer: 3000} | must differ
                    files: {../x: recipe.yml} | invalid target
                    files: {bin/../lib/x.jar: recipe.yml} | invalid target
                    files: {share/a.md: absent.md} | does not exist
                    jvm-options: [-Xmx1g] | memory limit
                    documentation-url: 'docs #x' | invalid documentation-url
                    """)
    void invalidNamesPortsFilesAndOptionsAreRejected(String line, String message) {
        var failure =
                assertThrows(PackagingException.class, () -> readRecipe("name: acme\n" + line));
        assertTrue(failure.getMessage().contains(message), failure::getMessage);
    }

    private Recipe readRecipe(String yaml) throws IOException {
        return Recipe.read(Files.writeString(directory.resolve("acme.yml"), yaml), "0.7.0");
    }
}
