package io.quorate.plugin.schema;

import io.quorate.spi.admission.AdmissionController;
import io.quorate.spi.admission.AdmissionProvider;
import io.quorate.spi.plugin.Settings;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Provides the admission plugin {@code schema}. */
public final class SchemaAdmissionProvider implements AdmissionProvider {
    static final int DEFAULT_MAX_TOKENS = 20_000;

    @Override
    public String name() {
        return "schema";
    }

    @Override
    public String description() {
        return "enforces JSON Schemas and size limits per key prefix";
    }

    @Override
    public int spiMajor() {
        return SPI_MAJOR;
    }

    @Override
    public int spiMinor() {
        return SPI_MINOR;
    }

    @Override
    public void checkSettings(Settings settings) {
        // The rules hold no resources.
        open(settings);
    }

    @Override
    public AdmissionController open(Settings settings) {
        String file = settings.getString("rules-file", "");
        int maxTokens =
                (int) settings.getLong("max-json-tokens", DEFAULT_MAX_TOKENS, 100, 1_000_000);
        settings.rejectUnknown();
        if (file.isEmpty()) throw invalidRulesFile("is required");
        try {
            return Rules.parse(Files.readAllBytes(Path.of(file)), new JsonValidator(maxTokens));
        } catch (IOException e) {
            throw invalidRulesFile("names a file that cannot be read: " + e);
        } catch (IllegalArgumentException e) {
            throw invalidRulesFile("names an invalid file, " + file + ": " + e.getMessage());
        }
    }

    private static IllegalArgumentException invalidRulesFile(String problem) {
        return new IllegalArgumentException("admission schema: setting rules-file " + problem);
    }
}
