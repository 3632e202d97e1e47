package io.quorate.e2e.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Checks that the messages and metrics that the runbooks quote are in the product's strings. */
final class RunbookMessagesTest {
    private static final Path REPOSITORY = Path.of(System.getProperty("quorate.base", ""));
    private static final Pattern MODULE = Pattern.compile("<module>(.+?)</module>");
    private static final Pattern CONCATENATION = Pattern.compile("(?<!\\\\)\"\\s*\\+\\s*\"");
    private static final Pattern LITERAL = Pattern.compile("\"(?:[^\"\\\\\n]++|\\\\.)*+\"");
    private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```$");
    private static final Pattern INLINE_CODE = Pattern.compile("`([^`]+)`");
    private static final Pattern METRIC = Pattern.compile("(etcd|quorate)_\\w+");
    private static final Pattern COMMAND =
            Pattern.compile("(etcd|etcdctl|etcdutl|migrate|--[\\w-]+) .*");

    /** Output that is assembled at run time, or printed by etcd. Other tests assert on it. */
    private static final Set<String> NOT_LITERALS =
            Set.of(
                    "ALARM NOSPACE",
                    "etcd_server_has_leader 1",
                    "member/snap/.touch: is a directory");

    /** The string literals of each source file. */
    private static Map<String, String> literalsByFile;

    @BeforeAll
    static void readSources() throws IOException {
        String pom = Files.readString(REPOSITORY.resolve("pom.xml"));
        literalsByFile = new TreeMap<>();
        for (MatchResult module : MODULE.matcher(pom).results().toList()) {
            Path sources = REPOSITORY.resolve(module.group(1)).resolve("src/main/java");
            if (module.group(1).contains("testing") || !Files.isDirectory(sources)) continue;
            try (Stream<Path> files = Files.walk(sources)) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    String source = CONCATENATION.matcher(Files.readString(file)).replaceAll("");
                    var matches = LITERAL.matcher(source).results().map(MatchResult::group);
                    literalsByFile.put(
                            REPOSITORY.relativize(file).toString(),
                            String.join("\n", matches.toList()).replace("\\\"", "\""));
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"troubleshooting.md", "monitoring.md"})
    void quotedMessagesAndMetricsExist(String page) throws IOException {
        String text = Files.readString(REPOSITORY.resolve("docs/operations").resolve(page));
        List<String> quotes =
                INLINE_CODE
                        .matcher(CODE_BLOCK.matcher(text).replaceAll(""))
                        .results()
                        .map(code -> code.group(1))
                        .filter(code -> code.contains(" ") || METRIC.matcher(code).matches())
                        .filter(code -> !COMMAND.matcher(code).matches())
                        .filter(code -> !NOT_LITERALS.contains(code))
                        .toList();
        assertFalse(quotes.isEmpty());
        assertEquals(List.of(), quotes.stream().filter(quote -> !exists(quote)).toList());
    }

    /** A new message with such advice must depend on the mode, or say "replace this member". */
    @Test
    void onlyManualMembershipRecommendsWhatAutomaticMembershipForbids() {
        Pattern forbidden =
                Pattern.compile(
                        "(?i)member (add|remove|promote)\\b(?! request)|(add|remove) (it|this member) (again|from the cluster|and)|remove this member|initial-cluster-state=|delete (this file|\\S*identity)");
        List<String> files =
                literalsByFile.entrySet().stream()
                        .filter(file ->
                                file.getKey()
                                        .matches("(engine|backends|transports|discovery|spi)/.*"))
                        .filter(file -> forbidden.matcher(file.getValue()).find())
                        .map(file -> file.getKey().replaceAll(".*/|\\.java$", ""))
                        .sorted()
                        .toList();
        assertEquals(
                Stream.of(
                                // Only a member with manual membership gets to these messages.
                                "Bootstrap",
                                "ClusterJoiner",
                                "DiscoverySession",
                                "SeparateClusterCheck",
                                "SingleMemberPeerCheck",
                                // These depend on the mode. AutomaticMembershipIT and
                                // HealthWarningTest cover them.
                                "HealthWarning",
                                "IdentityGate",
                                "ShutdownCoordinator")
                        .sorted()
                        .toList(),
                files);
    }

    @Test
    void rewordedMessageIsNotFound() {
        assertTrue(exists("member … has already been bootstrapped"));
        assertFalse(exists("member … was already bootstrapped"));
    }

    /** Returns whether one source file has all constant parts of a message. */
    private static boolean exists(String message) {
        List<String> parts = Stream.of(message.split("…")).map(String::strip).toList();
        return literalsByFile.values().stream()
                .anyMatch(file -> parts.stream().allMatch(file::contains));
    }
}
