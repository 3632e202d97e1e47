package io.quorate.etcd.flags;

import static io.quorate.engine.settings.MemberSettings.FEATURE_GATES;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.flag.UsageException;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.FeatureGate;
import io.quorate.engine.settings.Section;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingCatalog;
import io.quorate.etcd.Launcher;
import io.quorate.etcd.logging.FormattedLog;
import io.quorate.server.config.CommandLine;
import io.quorate.server.config.EnvironmentVariables;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Checks that every flag of etcd 3.7 has the same name, type, default and environment variable
 * here, and the support level listed in {@code flags.tsv}.
 */
class FlagTableTest {
    private final FormattedLog log = new FormattedLog();

    private record ExpectedFlag(
            String flag, String type, String defaultValue, String support, String sampleValue) {
        static ExpectedFlag of(String line) {
            String[] cells = line.split("\t", -1);
            return new ExpectedFlag(cells[0], cells[1], cells[2], cells[3], cells[4]);
        }

        /** Returns a valid value that differs from the default. */
        String nonDefaultValue() {
            if (!sampleValue.isEmpty()) return sampleValue;
            return switch (type) {
                case "bool" -> defaultValue.equals("true") ? "false" : "true";
                case "uint", "uint32", "int" -> "7";
                case "duration" -> "7s";
                case "urls", "origins" -> "http://127.0.0.1:7";
                default -> "x";
            };
        }

        /**
         * Returns an invalid value and Go's error message for it, or empty if the type accepts any
         * string.
         */
        Optional<String[]> invalidValueAndError() {
            String errorPrefix = "invalid value \"?\" for flag -" + flag + ": ";
            return switch (type) {
                case "bool" ->
                        invalidCase("invalid boolean value \"?\" for -" + flag + ": parse error");
                case "uint", "int", "duration" -> invalidCase(errorPrefix + "parse error");
                case "uint32" ->
                        invalidCase(
                                errorPrefix + "strconv.ParseUint: parsing \"?\": invalid syntax");
                case "urls", "origins" ->
                        invalidCase(
                                errorPrefix + "URL scheme must be http, https, unix, or unixs: ?");
                case "gates" -> invalidCase(errorPrefix + "missing bool value for ?");
                case "level" -> invalidCase(errorPrefix + "unrecognized level: \"?\"");
                case "choice" -> invalidCase(errorPrefix + "invalid value");
                default -> Optional.empty();
            };
        }

        private static Optional<String[]> invalidCase(String message) {
            return Optional.of(new String[] {"?", message});
        }
    }

    static Stream<Arguments> specs() throws IOException {
        try (InputStream file = FlagTableTest.class.getResourceAsStream("flags.tsv")) {
            String table = new String(file.readAllBytes(), StandardCharsets.UTF_8);
            return table
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .map(ExpectedFlag::of)
                    .map(spec -> Arguments.of(spec.flag, spec))
                    .toList()
                    .stream();
        }
    }

    @ParameterizedTest(name = "--{0}")
    @MethodSource("specs")
    void flagHasEtcdTypeAndDefault(String name, ExpectedFlag spec) {
        Setting<?> flag = SettingCatalog.get(name);
        assertTrue(flag.isDefault(spec.defaultValue), name + " is " + flag.defaultValue());
        assertEquals(
                "ETCD_" + name.toUpperCase().replace('-', '_'),
                EnvironmentVariables.variableName(flag));
        assertEquals(spec.type.equals("bool"), flag.isBoolean());
        assertFalse(
                spec.type.matches("bool|u?int.*|duration")
                        && flag.isDefault(spec.nonDefaultValue()),
                name);
        spec.invalidValueAndError()
                .ifPresent(invalidCase -> {
                    String message =
                            assertThrows(
                                            UsageException.class,
                                            () ->
                                                    CommandLine.parse(
                                                            List.of(
                                                                    "--"
                                                                            + name
                                                                            + "="
                                                                            + invalidCase[0])))
                                    .getMessage();
                    assertTrue(message.startsWith(invalidCase[1]), message);
                });
    }

    @ParameterizedTest(name = "--{0}")
    @MethodSource("specs")
    void nonDefaultValueIsHandledPerSupportLevel(String name, ExpectedFlag spec)
            throws UsageException {
        Setting.Support support =
                switch (spec.support) {
                    case "supported" -> Setting.Support.SUPPORTED;
                    case "no-effect" -> Setting.Support.NO_EFFECT;
                    case "default-only" -> Setting.Support.DEFAULT_ONLY;
                    default -> throw new IllegalArgumentException(spec.support);
                };
        assertEquals(support, SettingCatalog.get(name).support(), name);
        List<String> arguments = List.of("--" + name + "=" + spec.nonDefaultValue());
        switch (support) {
            case SUPPORTED -> {
                // The effect of each supported flag is tested elsewhere.
            }
            case NO_EFFECT -> {
                assertTrue(
                        launcher().configure(arguments, CommandLine.parse(arguments)).isPresent(),
                        name);
                assertTrue(log.containsLine("\"flag-name\":\"" + name + "\""), log.text());
            }
            case DEFAULT_ONLY -> {
                assertEquals(1, launcher().run(arguments), name);
                assertTrue(log.containsLine("failed to verify flags", "--" + name), log.text());
            }
        }
    }

    @Test
    void flagNamesMatchEtcd() throws IOException {
        Set<String> expectedNames = new TreeSet<>();
        specs().forEach(spec -> expectedNames.add((String) spec.get()[0]));
        List<String> actualNames = new ArrayList<>();
        for (Section section : SettingCatalog.SECTIONS) {
            if (section.title().matches("Legacy.*|.*\\(Quorate\\)")) continue;
            section.settings().forEach(flag -> actualNames.add(flag.name()));
        }
        actualNames.remove("version");
        assertEquals(
                String.join("\n", expectedNames),
                String.join("\n", actualNames.stream().sorted().toList()));
    }

    @Test
    @Tag("FL-100")
    void featureGatesHaveEtcdDefaults() {
        assertEquals(
                "AllAlpha ALPHA false, AllBeta BETA false, CompactHashCheck ALPHA false,"
                        + " FastLeaseKeepAlive BETA true, InitialCorruptCheck ALPHA false,"
                        + " LeaseCheckpoint ALPHA false, LeaseCheckpointPersist ALPHA false,"
                        + " PriorityRequest ALPHA false, SetMemberLocalAddr ALPHA false,"
                        + " StopGRPCServiceOnDefrag ALPHA false, TxnModeWriteWithSharedBuffer BETA"
                        + " true",
                String.join(
                        ", ",
                        Stream.of(FeatureGate.values())
                                .map(gate ->
                                        gate
                                                + " "
                                                + gate.stage()
                                                + " "
                                                + Configuration.DEFAULT
                                                        .get(FEATURE_GATES)
                                                        .contains(gate))
                                .toList()));
    }

    private Launcher launcher() {
        PrintStream discard = new PrintStream(new ByteArrayOutputStream());
        return new Launcher(Map.of(), Optional.empty(), log.log(), discard, discard);
    }
}
