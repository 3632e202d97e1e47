package io.quorate.etcd.flags;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.flag.UsageException;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingCatalog;
import io.quorate.etcd.Launcher;
import io.quorate.etcd.logging.FormattedLog;
import io.quorate.server.config.CommandLine;
import io.quorate.server.config.EnvironmentVariables;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Checks that secrets never appear in the log, in error messages or in the configuration that HTTP
 * endpoints expose.
 */
class SecretRedactionTest {
    private static final String SECRET = "sesame";

    @TempDir Path directory;

    /**
     * Processes a command line and returns the log, standard error and the configuration exposed
     * over HTTP.
     */
    private static String captureOutput(Map<String, String> environment, String... arguments) {
        var log = new FormattedLog();
        var bytes = new ByteArrayOutputStream();
        var err = new PrintStream(bytes, true);
        var launcher = new Launcher(environment, Optional.empty(), log.log(), err, err);
        List<String> argumentList = List.of(arguments);
        try {
            launcher.configure(argumentList, CommandLine.parse(argumentList))
                    .ifPresent(config -> err.print(config.launch()));
        } catch (UsageException e) {
            launcher.run(argumentList);
        }
        return bytes + log.text();
    }

    private String captureOutputForConfigFile(String yaml) throws IOException {
        Path file = java.nio.file.Files.writeString(directory.resolve("etcd.yml"), yaml);
        return captureOutput(Map.of(), "--config-file=" + file);
    }

    private static void assertRedacted(String output) {
        assertFalse(output.isEmpty());
        assertFalse(output.contains(SECRET), output);
    }

    private static List<String> secretValues(Setting<?> flag) {
        String url = "http://u:" + SECRET + "@127.0.0.1:1";
        return switch (flag.type()) {
            case PASSWORD -> List.of(SECRET, "-" + SECRET, "a=" + SECRET);
            case USER -> List.of("u:" + SECRET);
            case SETTINGS -> List.of("file.key=" + SECRET, "key=" + SECRET, SECRET);
            case URLS, ORIGINS -> List.of(url, url + "/path", "http://127.0.0.1:2," + url);
            default ->
                    flag.name().matches("discovery(-proxy|-endpoints|-service-url)?")
                            ? List.of(url)
                            : List.of();
        };
    }

    @Test
    void everySecretFlagIsRedactedInEveryForm() throws IOException {
        List<String> coveredFlags = new ArrayList<>();
        for (Setting<?> flag : SettingCatalog.ALL) {
            for (String value : secretValues(flag)) {
                coveredFlags.add(flag.name());
                assertRedacted(captureOutput(Map.of(), "--" + flag.name(), value));
                assertRedacted(captureOutput(Map.of(), "-" + flag.name() + "=" + value));
                assertRedacted(captureOutput(Map.of(), "---" + flag.name() + "=" + value));
                assertRedacted(
                        captureOutput(Map.of(EnvironmentVariables.variableName(flag), value)));
                assertRedacted(captureOutputForConfigFile(flag.name() + ": '" + value + "'\n"));
            }
            // The path of a file is not a secret.
            if (flag.name().matches(".*(password|passphrase|secret).*(?<!-file)")) {
                assertTrue(
                        coveredFlags.contains(flag.name()),
                        flag.name() + " must be of type PASSWORD");
            }
        }
        assertRedacted(captureOutput(Map.of(), "--discovery-proxy=u:" + SECRET + "@proxy:3128"));
        assertRedacted(captureOutput(Map.of(), "--initial-cluster=a=http://u:" + SECRET + "@a:1"));
    }

    @Test
    void misspelledNamesDoNotRevealTheirValues() {
        assertRedacted(captureOutput(Map.of("ETCD_DISCOVERY_PASWORD", SECRET)));
        assertRedacted(captureOutput(Map.of(), "--discovery-pasword=" + SECRET));
        assertRedacted(captureOutput(Map.of(), "stray", "--discovery-pasword=" + SECRET));
    }

    @Test
    void errorsInTheConfigurationFileDoNotQuoteSecrets() throws IOException {
        String authBlock = "discovery-config:\n  client:\n    auth:";
        for (String value : List.of("%s", "\"%s", "%s: x", "*%s", "@%s", "[%s]")) {
            assertRedacted(
                    captureOutputForConfigFile(
                            authBlock + "\n      password: " + value.formatted(SECRET)));
        }
        assertRedacted(captureOutputForConfigFile(authBlock + " root:" + SECRET));
        assertRedacted(captureOutputForConfigFile("storage-setting:\n  password: " + SECRET));
        assertRedacted(
                captureOutputForConfigFile("storage-setting:\n  file:\n    password: " + SECRET));
    }
}
