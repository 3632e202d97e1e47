package io.quorate.etcd.config;

import static org.junit.jupiter.api.Assertions.assertThrows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.common.ConfigException;
import io.quorate.cli.flag.UsageException;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingCatalog;
import io.quorate.engine.settings.SettingType;
import io.quorate.etcd.logging.FormattedLog;
import io.quorate.fuzz.FuzzInputs;
import io.quorate.fuzz.FuzzTarget;
import io.quorate.server.config.CommandLine;
import io.quorate.server.config.ConfigFile;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Fuzz targets for the configuration file and the command line. */
class ServerConfigFactoryFuzzTest {
    private final Path file = FuzzInputs.createScratchDirectory().resolve("etcd.yaml");

    @FuzzTarget(allowedExceptions = ConfigException.class, maxLength = 1024, allocationMiB = 64)
    void yaml(byte[] input) throws IOException {
        ConfigFile.read(java.nio.file.Files.write(file, input), new FormattedLog().log());
    }

    static List<String> yamlSeeds() {
        return List.of(
                """
                name: &n "a"
                listen-client-urls: http://127.0.0.1:1
                heartbeat-interval: 0x32
                quota-backend-bytes: 8.0e9
                pre-vote: no
                grpc-keepalive-interval: 5_000
                log-outputs: [stderr, *n]
                peer-transport-security:
                  allowed-cn:
                    - !!str 1
                """,
                "{\"feature-gates\": \"LeaseCheckpoint=true\", \"wal-dir\": null}");
    }

    @Test
    void deepNestingAndHugeExponentAreConfigurationErrors() {
        String deeplyNestedYaml = "unknown: " + "[".repeat(101) + "]".repeat(101);
        for (String text : List.of(deeplyNestedYaml, "heartbeat-interval: 1e99999999999")) {
            assertThrows(ConfigException.class, () -> yaml(text.getBytes(UTF_8)));
        }
    }

    @Test
    void fileThatEndsInsideAQuotedValueIsAConfigurationError() {
        String text = "name: \"\\x61\\U00000061\\n\"";
        for (int length = text.indexOf('"') + 1; length < text.length(); length++) {
            byte[] truncated = text.substring(0, length).getBytes(UTF_8);
            assertThrows(ConfigException.class, () -> yaml(truncated));
        }
    }

    /** Treats each input line as one argument. */
    @FuzzTarget(allowedExceptions = UsageException.class, maxLength = 512)
    void flags(byte[] input) throws UsageException {
        List<String> arguments = List.of(new String(input, UTF_8).split("\n"));
        CommandLine.redact(arguments, Setting::redact);
        CommandLine.parse(arguments);
    }

    /** Returns one flag of each type, with its default value. */
    static List<String> flagsSeeds() {
        Map<SettingType, String> argumentByType = new TreeMap<>();
        for (Setting<?> flag : SettingCatalog.ALL) {
            argumentByType.putIfAbsent(flag.type(), "--" + flag.name() + "=" + flag.defaultValue());
        }
        List<String> seeds = new ArrayList<>(argumentByType.values());
        seeds.add("-name\na\n--feature-gates=LeaseCheckpoint=true\n--cors\nhttp://a:1\n--");
        return seeds;
    }
}
