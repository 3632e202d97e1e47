package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * When {@code bin/background.sh} records an AOT cache, and when it stops. The JDK is a script, and
 * a directory stands for the cgroup.
 */
@Tag("ci")
final class BackgroundRecordingIT {
    private static final String INSTALL =
            """
            mkdir -p home/lib jdk/bin cgroup
            cp -r "$1/bin" home
            for jar in "$1"/lib/*.jar; do : >"home/lib/${jar##*/}"; done
            sed -i 's/^delay=.*/delay=1/' home/bin/background.sh
            echo "for_each_cgroup() { \\$3 '$PWD/cgroup' 2>/dev/null || true; }" >>home/bin/memory.sh
            echo 'anon 0' >cgroup/memory.stat
            echo 'JAVA_VERSION="25"' >jdk/release
            mkfifo never
            : >trainings
            cat >jdk/bin/java <<'END'
            #!/bin/sh
            cd "${0%/jdk/*}"
            for option; do
              case $option in
                -XX:AOTMode=record)
                  echo "$(nice) $(cat /proc/self/oom_score_adj) ${SECRET-}" >>trainings
                  [ ! -e fail ] || exit 1
                  [ ! -e hang ] || read -r _ <never
                  exit ;;
                -XX:AOTCacheOutput=*) : >"${option#*=}"; exit ;;
                --serve) echo started; read -r _ <never ;;
              esac
            done
            echo "$@"
            END
            chmod +x jdk/bin/java
            """;

    @TempDir Path directory;

    private Process member;

    @BeforeEach
    void install() {
        shell(INSTALL);
    }

    @AfterEach
    void stopMember() throws InterruptedException {
        if (member != null) member.destroyForcibly().waitFor();
        awaitEndOfRecording();
    }

    @Test
    void memberRecordsPrivateCachesAtTheLowestPriority() throws IOException {
        String installation = shell("find home");
        startMember("export SECRET=password");
        awaitEndOfRecording();

        assertEquals(List.of("19 1000 ", "19 1000 "), trainings());
        assertEquals(installation, shell("find home"));
        for (String program : List.of("etcd", "etcdctl", "etcdutl")) {
            assertTrue(shell("home/bin/" + program).contains("AOTCache=" + directory + "/cache/"));
        }
    }

    @Test
    void privateCacheDoesNotChooseTheJdk() throws IOException {
        startMember("");
        awaitEndOfRecording();

        String output =
                shell("cp -r jdk other; JAVA_HOME= PATH=$PWD/other/bin:$PATH home/bin/etcd");
        assertFalse(output.contains("AOTCache="), output);
    }

    @Test
    void manyCommandsTrainOnceAndNotAgainAfterAFailure() throws IOException {
        Files.createFile(directory.resolve("fail"));
        for (int round = 0; round < 2; round++) {
            start(
                    "for _ in 1 2 3 4 5 6 7 8; do home/bin/etcdctl >/dev/null & done; wait; echo started; exec cat never");
            awaitEndOfRecording();
            member.destroyForcibly();
            assertEquals(1, trainings().size());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"kill -9 %d", "echo 100000000 >cgroup/memory.max"})
    void recordingStopsWithTheMemberOrForLackOfMemoryAndIsRepeated(String event) throws Exception {
        Files.createFile(directory.resolve("hang"));
        startMember("");
        Wait.until(() -> trainings().size() == 1);

        shell(event.formatted(member.pid()));
        awaitEndOfRecording();
        assertEquals("", shell("find cache -type f"));

        member.destroyForcibly().waitFor();
        startMember("rm -f hang cgroup/memory.max");
        awaitEndOfRecording();
        assertEquals(3, trainings().size());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "export QUORATE_AOT=off",
                "export ETCD_MEMORY_LIMIT=1GiB",
                "echo 1073741824 >cgroup/memory.max",
                "echo 4294967296 >cgroup/memory.max; echo anon 3900000000 >cgroup/memory.stat",
                "echo 50000 100000 >cgroup/cpu.max",
                "echo 512 >cgroup/pids.max",
                "mkdir member",
                "touch cache"
            })
    void nothingIsRecordedIfSwitchedOffOrWithoutSpareResources(String setup) throws IOException {
        startMember(setup);
        awaitEndOfRecording();
        assertEquals(List.of(), trainings());
    }

    private void startMember(String setup) throws IOException {
        start(setup + "\nexec \"$PWD/home/bin/etcd\" --serve");
    }

    private void start(String script) throws IOException {
        member = new ProcessBuilder(command(script)).redirectErrorStream(true).start();
        assertEquals("started", member.inputReader().readLine());
    }

    /** The recorder's command line names the directory, and so does that of its JVM. */
    private void awaitEndOfRecording() {
        Wait.until(() ->
                ProcessHandle.allProcesses()
                        .filter(process -> member == null || process.pid() != member.pid())
                        .map(process -> process.info().commandLine().orElse(""))
                        .noneMatch(line -> line.contains(directory.toString())));
    }

    private List<String> trainings() throws IOException {
        return Files.readAllLines(directory.resolve("trainings"));
    }

    private String shell(String script) {
        return Exec.run(command(script), Map.of(), "").output();
    }

    private List<String> command(String script) {
        String prelude =
                "cd \"$0\"; export JAVA_HOME=$PWD/jdk XDG_CACHE_HOME=$PWD/cache QUORATE_AOT=\n";
        return List.of(
                "sh", "-ec", prelude + script, directory.toString(), Binaries.home().toString());
    }
}
