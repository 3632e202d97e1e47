package io.quorate.packager;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** Checks that {@code .build/mvn} and the launchers can start a JVM on macOS. */
class BuildScriptTest {
    private static final Path ROOT = Path.of("../../..");
    private static final String HOME = "distribution/packaging/tarball/src/home/";

    /** The options that JDK 25 has only on Linux. */
    private static final Pattern LINUX_OPTION =
            Pattern.compile(
                    "-XX:[+-]?(AdjustStackSizeForTLS|DumpPerfMapAtExit|Dump(Private|Shared)MappingsInCore"
                            + "|LoadExecStackDllInVMThread|PrintMemoryMapAtExit|THPStackMitigation|TimerSlack"
                            + "|UseContainerSupport|UseCpuAllocPath|UseMadvPopulateWrite|UseOprofile"
                            + "|UseTransparentHugePages)");

    @TempDir Path directory;

    @Test
    void wrapperOnThePathIsResolvedToItsJdk() throws IOException {
        String jdk = System.getProperty("java.home");
        writeProgram("java", "exec '" + jdk + "/bin/java' \"$@\"");

        assertEquals(jdk, runBuild("Darwin").getFirst());
    }

    @Test
    void onlyLinuxGetsOptionsOfLinux() throws IOException {
        Files.createSymbolicLink(
                bin().resolve("java"), Path.of(System.getProperty("java.home"), "bin", "java"));

        assertFalse(LINUX_OPTION.matcher(runBuild("Darwin").get(1)).find());
        assertTrue(LINUX_OPTION.matcher(runBuild("Linux").get(1)).find());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                ".mvn/jvm.config",
                "pom.xml",
                HOME + "bin/etcd",
                HOME + "bin/etcdctl",
                HOME + "bin/etcdutl",
                HOME + "bin/memory.sh",
                HOME + "bin/quorate-pack",
                HOME + "bin/record.sh",
                HOME + "bin/start.sh",
                HOME + "conf/jvm.options",
                HOME + "conf/jvm-gateway.options"
            })
    void fileHasNoOptionOfLinux(String file) throws IOException {
        assertEquals(
                List.of(),
                Files.readAllLines(ROOT.resolve(file)).stream()
                        .filter(LINUX_OPTION.asPredicate())
                        .toList());
    }

    /** Returns the {@code JAVA_HOME} and the options that Maven gets, or the script's error. */
    private List<String> runBuild(String system) throws IOException {
        writeProgram("uname", "echo " + system);
        writeProgram("mvn", "echo \"$JAVA_HOME\"; echo \"$MAVEN_OPTS $*\"");
        var build = new ProcessBuilder("sh", "-c", "\"$0\" verify || true", ROOT + "/.build/mvn");
        build.environment().clear();
        build.environment().put("PATH", bin() + ":" + System.getenv("PATH"));
        return ExternalTools.run(build).lines().toList();
    }

    private void writeProgram(String name, String script) throws IOException {
        FileTrees.setMode(
                Files.writeString(bin().resolve(name), "#!/bin/sh\n" + script + "\n"), 0755);
    }

    private Path bin() throws IOException {
        return Files.createDirectories(directory.resolve("bin"));
    }
}
