package io.quorate.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.PrefixCache;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.annotation.Bean;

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
    private static final String LOCKS = "spring-(integration|tx|messaging)|shedlock";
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
                                .filter(name ->
                                        name.matches(
                                                "quorate(?!Closer|Eager|Property|.*Lifecycle)\\w+"))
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
        HEALTH + "|" + METRICS + ", Client Liveness LockProvider LockRegistry Server",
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
                "beans: Client ClientMetrics HealthIndicator LockProvider LockRegistry.",
                runRemote(JDK_21, SERVER));
        assertPrints(NO_SERVER, run(JDK_21, NOTHING, List.of("--quorate.member.name=a")));
    }

    static class UsesTheClientEarly {
        @Bean
        PrefixCache cache(Client client) {
            client.kv().put("key", "value");
            System.out.println("the bean was created");
            return client.cache("key");
        }

        public static void main(String[] arguments) {
            System.setProperty("spring.context.exit", "onRefresh");
            Applications.application().sources(UsesTheClientEarly.class).run(arguments);
        }
    }

    @Test
    void trainingRunNeedsNoQuorumAndLeavesNoData() throws Exception {
        List<String> arguments =
                List.of(
                        "--quorate.member.data-dir=" + directory.resolve("data"),
                        "--quorate.member.name=a",
                        "--quorate.member.initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2");

        assertPrints(
                "the bean was created", run(JDK, NOTHING, UsesTheClientEarly.class, arguments));

        assertEquals(List.of(), List.of(directory.toFile().list()));
    }

    private String runRemote(String jdk, String absent) throws Exception {
        Map<String, String> flags = Applications.memberFlags(directory, "a");
        int port = Applications.openClientPort(flags, "http");
        try (var member = Members.start(flags)) {
            member.ready().join();
            return run(jdk, absent, List.of("--quorate.endpoints=127.0.0.1:" + port));
        }
    }

    private String run(String jdk, String absent, List<String> arguments) throws Exception {
        return run(jdk, absent, Main.class, arguments);
    }

    private String run(String jdk, String absent, Class<?> main, List<String> arguments)
            throws Exception {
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
                                "-Djava.io.tmpdir=" + directory,
                                "-cp",
                                classPath,
                                main.getName()));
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
