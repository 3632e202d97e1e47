package io.quorate.spring;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs an application in a JVM that lacks optional libraries, or is too old for the server. */
class ClassPathIT {
    private static final String JDK = System.getProperty("java.home");
    private static final String JDK_21 = System.getProperty("quorate.jdk21");

    // Patterns for the entries of the class path.
    private static final String SERVER = "distribution.server.target";
    private static final String HEALTH = "spring-boot-(health|actuator)";
    private static final String METRICS = "micrometer-core|micrometer-jakarta|boot-micrometer";
    private static final String LOCKS = "spring-(integration|tx|messaging)";
    private static final String NOTHING = "^$";

    private static final String NO_SERVER =
            "add the dependency io.quorate:quorate-server, and run on Java 25";

    @TempDir Path directory;

    /** Writes a key, and prints the starter's beans. */
    static final class Main {
        public static void main(String[] arguments) {
            try (var context = Applications.application().run(arguments)) {
                context.getBean(Client.class).kv().put("key", "value");
                System.out.println(
                        Stream.of(context.getBeanDefinitionNames())
                                .filter(name -> name.matches("quorate\\w+"))
                                .map(name -> name.substring("quorate".length()))
                                .sorted()
                                .collect(Collectors.joining(" ", "beans: ", ".")));
            }
        }
    }

    @Test
    void remoteClientNeedsNoOptionalLibrary() throws Exception {
        assertPrints(
                "beans: Client.", runRemote(JDK, String.join("|", SERVER, HEALTH, METRICS, LOCKS)));
    }

    @Tag("ci")
    @ParameterizedTest
    @CsvSource({
        HEALTH + "|" + METRICS + ", Client Liveness LockRegistry Server",
        HEALTH + "|" + LOCKS + ", Client ClientMetrics Liveness MemberMetrics Server",
        METRICS + "|" + LOCKS + ", Client HealthIndicator Liveness Server"
    })
    void eachLibraryAddsOnlyItsOwnBeans(String absent, String beans) throws Exception {
        List<String> arguments = new ArrayList<>();
        Applications.memberFlags(directory, "a")
                .forEach((flag, value) -> arguments.add("--quorate.member." + flag + "=" + value));

        assertPrints("beans: " + beans + ".", run(JDK, absent, arguments));
    }

    @Test
    void memberWithoutTheServerNamesTheDependency() throws Exception {
        assertPrints(NO_SERVER, run(JDK, SERVER, List.of("--quorate.member.name=a")));
    }

    @Test
    @Tag("ci")
    void java21RunsARemoteClientAndRejectsAMember() throws Exception {
        assertPrints(
                "beans: Client ClientMetrics HealthIndicator LockMetrics LockRegistry.",
                runRemote(JDK_21, SERVER));
        assertPrints(NO_SERVER, run(JDK_21, NOTHING, List.of("--quorate.member.name=a")));
    }

    private String runRemote(String jdk, String absent) throws Exception {
        Map<String, String> flags = Applications.memberFlags(directory, "a");
        int port = Applications.openClientPort(flags, "http");
        try (var member = Members.start(flags)) {
            member.ready().join();
            return run(jdk, absent, List.of("--quorate.endpoints=127.0.0.1:" + port));
        }
    }

    private static String run(String jdk, String absent, List<String> arguments) throws Exception {
        String classPath =
                Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                        .filter(Pattern.compile(absent).asPredicate().negate())
                        .collect(Collectors.joining(File.pathSeparator));
        List<String> command =
                new ArrayList<>(
                        List.of(
                                jdk + "/bin/java",
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC",
                                "-cp",
                                classPath,
                                Main.class.getName()));
        command.addAll(arguments);
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        } finally {
            process.destroyForcibly().waitFor();
        }
    }

    private static void assertPrints(String expected, String output) {
        assertTrue(output.contains(expected), output);
    }
}
