package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs members in child JVMs, among the class loaders and libraries of an application. */
class GuestIT {
    private static final String TEST_CLASSES = "target/test-classes";

    /** The last two are built with the engine's tests. Other tests here need them to be absent. */
    private static final String CLASS_PATH =
            String.join(
                    File.pathSeparator,
                    TEST_CLASSES,
                    System.getProperty("java.class.path"),
                    System.getProperty("jdk.module.path", TEST_CLASSES),
                    "../../backends/file/target/classes",
                    "../../transports/tcp/target/classes");

    @TempDir Path directory;

    @Test
    void applicationWorksAndIsUnloadedInAPluginHost() throws Exception {
        applicationWorksAndIsUnloadedUnderAnyContextClassLoader(
                GuestHost.Context.HOST_WITH_HELIDON, "xodus", "tcp", false);
    }

    @Tag("ci")
    @ParameterizedTest
    @CsvSource({
        "APPLICATION,       file,  tcp,   false",
        "HOST,              xodus, http2, false",
        "HOST_WITH_HELIDON, file,  tcp,   true",
        "NONE,              xodus, tcp,   true"
    })
    void applicationWorksAndIsUnloadedUnderAnyContextClassLoader(
            GuestHost.Context context, String backend, String transport, boolean automatic)
            throws Exception {
        run(
                TEST_CLASSES,
                GuestHost.class,
                "-Dguest.context=" + context,
                "-Dguest.class.path=" + CLASS_PATH,
                "-Dguest.backend=" + backend,
                "-Dguest.transport=" + transport,
                "-Dguest.automatic=" + automatic);
    }

    /** Quorate stays loaded, as in the {@code lib} directory of a servlet container. */
    @Tag("ci")
    @Test
    void callerWithItsOwnHelidonIsUnloadedIfQuorateIsShared() throws Exception {
        run(
                CLASS_PATH,
                GuestHost.class,
                "-Dguest.context=" + GuestHost.Context.CHILD_WITH_HELIDON,
                "-Dguest.class.path=" + CLASS_PATH,
                "-Dguest.backend=xodus");
    }

    /** The POM copies each version, with the Kotlin runtime and the SLF4J API that it selects. */
    @ParameterizedTest
    @ValueSource(strings = {"xodus-1", "xodus-2"})
    void memberIsIsolatedFromTheApplicationsXodus(String libraries) throws Exception {
        String first = Path.of("target", libraries) + File.separator + "*";
        run(first + File.pathSeparator + CLASS_PATH, XodusApplication.class);
    }

    /** These libraries would add a third to the CPU time of a start. */
    @Test
    void memberWithoutAClientPortLoadsNeitherHelidonsServerNorProtobufsDescriptors()
            throws Exception {
        run(CLASS_PATH, FirstWrite.class, "-Dguest.backend=file", "-verbose:class");

        String log = Files.readString(directory.resolve("log"));
        assertTrue(log.contains("io.quorate.engine.node.Node "));
        assertFalse(log.contains("io.helidon.service.registry.ServiceRegistryManager "));
        assertFalse(log.contains("com.google.protobuf.DescriptorProtos "));
        assertFalse(log.contains("org.xbill.DNS"));
    }

    private void run(String classPath, Class<?> main, String... properties)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
        // Clears soft references at each collection, as the JVM does before it runs out of memory.
        command.add("-XX:SoftRefLRUPolicyMSPerMB=0");
        command.add("-Dguest.directory=" + directory);
        command.addAll(List.of(properties));
        command.addAll(List.of("-cp", classPath, main.getName()));
        Path log = directory.resolve("log");
        Process child =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        try {
            assertTrue(child.waitFor(150, TimeUnit.SECONDS), Files.readString(log));
            assertEquals(0, child.exitValue(), Files.readString(log));
        } finally {
            child.destroyForcibly().waitFor();
        }
    }
}
