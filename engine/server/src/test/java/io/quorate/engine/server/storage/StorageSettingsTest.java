package io.quorate.engine.server.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.toolkit.NioFileIo;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;

/** Checks that the documented settings of the built-in storage plugins match the code. */
class StorageSettingsTest {
    private static final Path REPOSITORY_ROOT =
            Path.of(System.getProperty("user.dir"), "..", "..").normalize();

    /** Matches a table row with a key, a default and a range. */
    private static final Pattern TABLE_ROW =
            Pattern.compile(
                    "^\\| `([a-z.-]+)` \\| `([^`]+)` \\| ([^|]+) \\| [^|]+ \\|$",
                    Pattern.MULTILINE);

    @TempDir private Path directory;

    @Test
    void configurationPageListsEverySettingWithDefaultAndRange() throws IOException {
        Map<String, String> expectedSettings = new TreeMap<>();
        for (PluginRegistry.StoragePlugin plugin :
                PluginRegistry.load(Optional.empty()).storagePlugins()) {
            for (Part part : plugin.provider().parts()) {
                expectedSettings.putAll(
                        declaredSettings(
                                plugin.provider(),
                                part,
                                plugin.name() + "." + partName(part) + "."));
            }
        }
        String page = Files.readString(REPOSITORY_ROOT.resolve("docs/reference/configuration.md"));
        String section = extractSection(page, "## Storage settings", "\n## ");
        assertEquals(expectedSettings, parseTable(section));
    }

    @Test
    void readmeOfEachPluginListsItsSettingsWithDefaultAndRange() throws IOException {
        for (PluginRegistry.StoragePlugin plugin :
                PluginRegistry.load(Optional.empty()).storagePlugins()) {
            Path readme =
                    REPOSITORY_ROOT.resolve("backends").resolve(plugin.name()).resolve("README.md");
            String text = Files.readString(readme);
            for (Part part : plugin.provider().parts()) {
                Map<String, String> expectedSettings =
                        declaredSettings(plugin.provider(), part, "");
                String section =
                        expectedSettings.isEmpty()
                                ? ""
                                : extractSection(
                                        text, "## Settings of the " + partName(part), "\n## ");
                assertEquals(expectedSettings, parseTable(section), readme + ", " + part);
            }
        }
    }

    /**
     * Returns the default and range of each setting that a plugin reads when one part is opened.
     */
    private Map<String, String> declaredSettings(StorageProvider provider, Part part, String prefix)
            throws IOException {
        Settings settings = new Settings(provider.name(), Map.of());
        StorageEnv env = new Env(Files.createTempDirectory(directory, "part"), settings);
        switch (part) {
            case LOG -> provider.openLog(env).close();
            case STATE -> provider.openState(env).close();
        }
        Map<String, String> result = new TreeMap<>();
        for (Settings.Definition definition : settings.definitions()) {
            result.put(
                    prefix + definition.key(),
                    definition.defaultValue() + ", " + definition.range());
        }
        return result;
    }

    private static Map<String, String> parseTable(String section) {
        Map<String, String> rows = new TreeMap<>();
        TABLE_ROW
                .matcher(section)
                .results()
                .forEach(row ->
                        rows.put(
                                row.group(1),
                                row.group(2) + ", " + row.group(3).replace(" – ", " to ")));
        return rows;
    }

    private static String extractSection(String text, String heading, String endMarker) {
        int from = text.indexOf(heading);
        if (from < 0) throw new AssertionError("no \"" + heading + "\"");
        int to = text.indexOf(endMarker, from + heading.length());
        return text.substring(from, to < 0 ? text.length() : to);
    }

    private static String partName(Part part) {
        return part.name().toLowerCase(Locale.ROOT);
    }

    private record Env(Path directory, Settings settings) implements StorageEnv {
        /** The documented defaults are those that a small budget has not capped. */
        @Override
        public long memoryBudgetBytes() {
            return 1L << 30;
        }

        @Override
        public FileIo io() {
            return new NioFileIo();
        }

        @Override
        public Executor background() {
            return Runnable::run;
        }

        @Override
        public void reportFailure(StorageException failure) {
            throw failure;
        }

        @Override
        public void observe(Timing timing, long nanos) {}
    }
}
