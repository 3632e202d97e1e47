package io.quorate.packager;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.Distribution;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The file that describes a distribution. */
class RecipeTest {
    @TempDir Path folder;

    @Test
    void aNameAloneIsQuorateUnderThatName() throws IOException {
        Recipe recipe = read("name: acme");
        assertEquals("0.7.0", recipe.version());
        assertEquals(Distribution.PLAIN, recipe.distribution());
    }

    @Test
    void theProgramsReadWhatTheVendorWrote() throws IOException {
        Recipe recipe =
                read(
                        """
                        name: acme
                        product: Acme Store
                        version: 1.10
                        support: help@acme.example
                        defaults:
                          log-outputs: [stderr, acme.log]
                          storage-setting: [rocks.a=1, rocks.b=2]
                        """);
        Files.createDirectory(folder.resolve("lib"));
        recipe.distribution().writeTo(folder);
        Distribution read = Distribution.of(Optional.of(folder));
        assertEquals(
                List.of("Product: Acme Store 1.10", "Support: help@acme.example"), read.labels());
        assertEquals(List.of("stderr,acme.log"), read.values("log-outputs"));
        assertEquals(List.of("rocks.a=1", "rocks.b=2"), read.values("storage-setting"));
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
                "{name: acme, defaults: [a]} | defaults must have lines",
                "{name: acme, license-texts: [EULA]} | EULA, which is no file",
                "{name: acme, name: other} | duplicate key"
            })
    void aMistakeIsNamed(String yaml, String words) {
        String message = assertThrows(PackException.class, () -> read(yaml)).getMessage();
        assertTrue(message.contains(words), message);
    }

    private Recipe read(String yaml) throws IOException {
        return Recipe.read(Files.writeString(folder.resolve("acme.yml"), yaml), "0.7.0");
    }
}
