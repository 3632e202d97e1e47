package io.quorate.packager;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.attribute.ModuleAttribute;
import java.lang.constant.ModuleDesc;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.spi.ToolProvider;

/**
 * Runs {@code .ci/check-runtime} and the first steps of {@code .ci/release}, on directories that
 * have only the version information of a JDK.
 */
@Tag("ci")
class RuntimeCheckIT {
    private static final Path SCRIPTS = Path.of("../../../.ci").toAbsolutePath();
    private static final Path REAL_JDK = Path.of(System.getProperty("java.home"));
    private static final String CURRENT = "25.0.999";
    private static final String OLD = "25.0.3";

    /** The error of the precondition that {@code .ci/release} checks after the runtimes. */
    private static final String NEXT_PRECONDITION = "no signing key";

    @TempDir Path directory;

    private final Map<String, String> environment = new HashMap<>();

    private record Result(int exitCode, String output) {
        void assertFails(String message) {
            assertEquals(1, exitCode, output);
            assertTrue(output.contains(message), output);
        }
    }

    @BeforeEach
    void setEnvironment() {
        environment.put("PATH", System.getenv("PATH"));
        environment.put("JAVA_HOME", REAL_JDK.toString());
    }

    @ParameterizedTest
    @CsvSource({
        "25.0.4, 25.0.4",
        "25.0.4, 25.0.4+7-LTS",
        "25.0.4, 25.0.10+7-LTS",
        "25.0.4, 25.0.4.1+2-1-deb13u1-Debian",
        "25.0.4, 25.1+3",
        "25, 25+36"
    })
    void minimumAndLaterUpdatesAreAccepted(String minimum, String version) throws Exception {
        assertEquals(new Result(0, ""), run("check-runtime", minimum, jdk(version)));
    }

    @ParameterizedTest
    @CsvSource({
        "25.0.4, 25.0.3+9-LTS, is older than the minimum",
        "25.0.10, 25.0.4+7, is older than the minimum",
        "25.0.4, 25+36-3489, is older than the minimum",
        "25.0.4, 25.0.3.9+1, is older than the minimum",
        "25.0.4.1, 25.0.4+7, is older than the minimum",
        "25.0.4, 25.0.4-ea+3, is not a general-availability release",
        "25.0.4, 25.0.5-beta+1-ea, is not a general-availability release",
        "25.0.4, 25.0.5-internal, is not a general-availability release",
        "25.0.4, 26+35, is not an update of JDK 25",
        "25.0.4, 21.0.12+7, is not an update of JDK 25"
    })
    void otherVersionsAreRejected(String minimum, String version, String message) throws Exception {
        run("check-runtime", minimum, jdk(version)).assertFails(message);
    }

    @Test
    void unknownVersionIsRejectedEvenWithTheOverride() throws Exception {
        environment.put("ALLOW_OLD_RUNTIME", "true");
        String source = directory.toString();
        run("check-runtime", OLD, source).assertFails("cannot read a Java version");
        Files.writeString(directory.resolve("release"), "JAVA_VERSION=\"" + CURRENT + "\"\n");
        run("check-runtime", OLD, source).assertFails("cannot read a Java version");
        Files.writeString(directory.resolve("java.base.jmod"), "truncated");
        run("check-runtime", OLD, source).assertFails("cannot read a Java version");
    }

    @Test
    void releaseRejectsAnOldJdkForX86() throws Exception {
        release(OLD, CURRENT).assertFails("set JAVA_HOME to");
    }

    @ParameterizedTest
    @ValueSource(strings = {OLD, "25", CURRENT + "-ea"})
    void releaseRejectsOldJmodsForArm64(String version) throws Exception {
        release(CURRENT, version).assertFails("set ARM64_JMODS to");
    }

    @Test
    void releaseContinuesWithCurrentRuntimes() throws Exception {
        Result result = release(CURRENT, CURRENT);
        result.assertFails(NEXT_PRECONDITION);
        assertFalse(result.output().contains("warning"), result.output());
    }

    @Test
    void releaseWarnsAndContinuesWithTheOverride() throws Exception {
        environment.put("ALLOW_OLD_RUNTIME", "true");
        Result result = release(OLD, OLD);
        result.assertFails(NEXT_PRECONDITION);
        assertEquals(
                2,
                result.output().lines().filter(line -> line.contains("do not publish")).count(),
                result.output());
    }

    @Test
    void onlyTrueEnablesTheOverride() throws Exception {
        environment.put("ALLOW_OLD_RUNTIME", "false");
        release(OLD, CURRENT).assertFails("set ALLOW_OLD_RUNTIME=true");
    }

    private Result release(String jdkVersion, String jmodsVersion) throws Exception {
        environment.put("JAVA_HOME", jdk(jdkVersion));
        environment.put("ARM64_JMODS", jmods(jmodsVersion));
        return run("release", "1.0.0", directory.resolve("output").toString());
    }

    /** Creates a JDK's directory. Like a real JDK's, its JAVA_VERSION has only the numbers. */
    private String jdk(String version) throws IOException {
        Path home = directory.resolve("jdk");
        Path bin = Files.createDirectories(home.resolve("bin"));
        FileTrees.setMode(Files.createFile(bin.resolve("java")), 0755);
        Files.createSymbolicLink(bin.resolve("jmod"), REAL_JDK.resolve("bin/jmod"));
        Files.writeString(
                home.resolve("release"),
                "JAVA_RUNTIME_VERSION=\"%s\"\nJAVA_VERSION=\"%s\"\n"
                        .formatted(version, version.split("[-+]")[0]));
        return home.toString();
    }

    /** Creates a directory with an empty {@code java.base.jmod}. */
    private String jmods(String version) throws IOException {
        Path classes = Files.createDirectory(directory.resolve("classes"));
        var module = ModuleAttribute.of(ModuleDesc.of("java.base"), _ -> {});
        Files.write(classes.resolve("module-info.class"), ClassFile.of().buildModule(module));
        Path jmods = Files.createDirectory(directory.resolve("jmods"));
        String[] arguments = {
            "create",
            "--class-path=" + classes,
            "--module-version=" + version,
            jmods.resolve("java.base.jmod").toString()
        };
        ToolProvider jmod = ToolProvider.findFirst("jmod").orElseThrow();
        assertEquals(0, jmod.run(System.out, System.err, arguments));
        return jmods.toString();
    }

    private Result run(String script, String first, String second) throws Exception {
        var builder = new ProcessBuilder(SCRIPTS.resolve(script).toString(), first, second);
        builder.environment().clear();
        builder.environment().putAll(environment);
        Process process = builder.redirectErrorStream(true).start();
        String output = process.inputReader().readAllAsString();
        return new Result(process.waitFor(), output);
    }
}
