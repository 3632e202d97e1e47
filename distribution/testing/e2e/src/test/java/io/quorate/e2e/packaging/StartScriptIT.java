package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** The start scripts: side effects of a start, and independence from the caller's environment. */
@Tag("ci")
final class StartScriptIT {
    /** Each of these variables alone stops a JVM that reads it, or changes its output. */
    private static final Map<String, String> INTERFERING_ENVIRONMENT =
            Map.of(
                    "JAVA_TOOL_OPTIONS", "-XX:+UseParallelGC -Xmx8m",
                    "JDK_JAVA_OPTIONS", "-javaagent:/missing/agent.jar",
                    "_JAVA_OPTIONS", "-Duser.language=ar -Dfile.encoding=UTF-16",
                    "LANG", "tr_TR.ISO-8859-9",
                    "LC_ALL", "POSIX");

    /** State of a listening socket in {@code /proc/net/tcp}. */
    private static final String TCP_STATE_LISTEN = "0A";

    @RegisterExtension final Members members = Members.perTest();

    @Test
    void firstStartOpensOnlyConfiguredPorts() throws Exception {
        Path directory = members.newDirectory("fresh").toRealPath();
        Member member = createWithoutCaches(directory);
        member.start();

        assertTrue(member.log().contains("none has been recorded"), member::log);
        assertEquals(Set.of(member.clientPort(), member.peerPort()), listeningPorts(member.pid()));

        // The recording deletes its files when it notices that the member has ended.
        member.kill();
        Wait.until(() -> pidsWithArguments("background.sh", directory).isEmpty());
    }

    @Test
    @Tag("nightly")
    void firstStartRecordsTheCachesWithoutListeningOnAPort() throws Exception {
        Path directory = members.newDirectory("fresh").toRealPath();
        Member member = createWithoutCaches(directory);
        Path stamp = Path.of(directory + "/cache/quorate" + directory, "quorate/etcd.aot.stamp");
        member.start();

        Set<Long> trainingRuns = new HashSet<>();
        boolean isRecorded =
                Wait.holdsWithin(
                        Duration.ofMinutes(15),
                        () -> {
                            for (long pid : pidsWithArguments("-XX:AOTMode=record", directory)) {
                                assertEquals(Set.of(), listeningPorts(pid));
                                trainingRuns.add(pid);
                            }
                            return Files.exists(stamp);
                        });
        assertTrue(isRecorded);
        member.stop();
        member.start();

        assertEquals(2, trainingRuns.size());
        assertTrue(member.log().contains("using the AOT cache"), member::log);
    }

    private Member createWithoutCaches(Path directory) {
        Path home = directory.resolve("quorate");
        shell("cp -r \"$1\" \"$2\" && rm -f \"$2\"/lib/*.aot*", Map.of(), Binaries.home(), home);
        return members.create("fresh", home.resolve("bin/etcd"))
                .withProductionJit()
                .withEnv("QUORATE_AOT", "")
                .withEnv("XDG_CACHE_HOME", directory.resolve("cache").toString());
    }

    @Test
    void programsIgnoreLocaleAndJvmVariables() throws Exception {
        Member member = members.create("interfering-env", Binaries.quorate());
        INTERFERING_ENVIRONMENT.forEach(member::withEnv);
        member.start();
        // The shell builds the non-ASCII text, so the test does not depend on its own locale.
        String script =
                """
                exec 2>&1
                cd "$3"
                text=$(printf 'd\\303\\244t\\303\\244')
                export PATH="$1/bin:$PATH" ETCDCTL_ENDPOINTS="$2"
                etcdctl put "$text" "$text"
                etcdctl snapshot save "$text.db" >/dev/null 2>&1
                etcdutl snapshot restore "$text.db" --data-dir "$text.etcd" >/dev/null 2>&1
                test -d "$text.etcd/member"
                etcdctl lock name -- sh -c 'test "$0" = "$(etcdctl get "$0" --print-value-only)"' "$text"
                etcdctl user add "$text:$text" >/dev/null
                etcdctl user add root:pw >/dev/null
                etcdctl user grant-role "$text" root >/dev/null
                etcdctl auth enable
                ETCDCTL_USER="$text:$text" etcdctl del "$text"
                """;

        String output =
                shell(
                        script,
                        INTERFERING_ENVIRONMENT,
                        Binaries.home(),
                        member.endpoint(),
                        members.newDirectory("work"));

        assertTrue(output.startsWith("OK\n") && output.endsWith("Enabled\n1\n"), output);
        assertFalse(output.contains("Picked up"), output);
        assertTrue(member.log().contains("\"variable\":\"JDK_JAVA_OPTIONS\""), member::log);
        member.log().lines().forEach(line -> assertTrue(line.startsWith("{\"level\""), line));
    }

    @Test
    void commandRunByEtcdctlSeesTheCallersEnvironment() {
        Member member = members.start("environment", Binaries.quorate());
        String script =
                """
                unset LC_ALL
                export CLASSPATH=
                for name in $(cat "$1"/bin/* | grep -oE '\\b[a-z][a-z_]*\\b' | sort -u); do
                  export "$name=the caller's \\$value"
                done
                show='env | grep -E "^[a-z]|JAVA_.*OPT|CLASSPATH|^LC_|^LANG|^QUORATE_" | sort'
                sh -c "$show"
                echo ---
                "$1"/bin/etcdctl --dial-timeout=60s --endpoints "$2" lock name -- sh -c "$show"
                """;

        String[] environments =
                shell(script, INTERFERING_ENVIRONMENT, Binaries.home(), member.endpoint())
                        .split("---\n");

        assertTrue(
                environments[0].contains("JAVA_TOOL_OPTIONS=-XX:+UseParallelGC -Xmx8m\n"),
                environments[0]);
        assertEquals(environments[0], environments[1]);
    }

    @ParameterizedTest
    @ValueSource(strings = {"Parallel", "Z"})
    void configuredCollectorReplacesDefault(String collector) {
        Map<String, String> options =
                Map.of("QUORATE_JAVA_OPTS", "-XX:+Use" + collector + "GC", "QUORATE_AOT", "");
        String script =
                "\"$1\"/bin/etcd --version 2>&1 >/dev/null; \"$1\"/bin/etcdctl version 2>&1"
                        + " >/dev/null";
        assertEquals("", shell(script, options, Binaries.home()));
    }

    @ParameterizedTest
    @CsvSource({
        "Xmx256m, '\"Xmx256m\" in QUORATE_JAVA_OPTS'",
        "-Xmx256m Da=b, '\"Da\" in QUORATE_JAVA_OPTS'",
        "--add-modules java.base -Da=b, etcd Version"
    })
    void javaOptionNeedsADashUnlessItIsAValue(String options, String expected) {
        String output =
                shell(
                        "\"$1\"/bin/etcd --version 2>&1 || true",
                        Map.of("QUORATE_JAVA_OPTS", options),
                        Binaries.home());
        assertTrue(output.contains(expected), output);
    }

    @ParameterizedTest
    @CsvSource({
        "etcd, lib/guava-1.jar",
        "etcdctl, lib/guava-1.jar",
        "etcd, lib/added-1.jar",
        "etcd, jdk/release",
        "etcd, jdk/bin/java"
    })
    void aotCacheIsIgnoredAfterAChangeThatKeepsSizeAndTimestamp(String program, String file) {
        String change = "touch $f; sed -i 's/# old/# new/' $f; touch -t 202001010000 $f";
        assertChangeMakesCacheStale(program, "f=" + file + "; " + change);
    }

    @Test
    void aotCacheIsIgnoredAfterItHasBeenOverwritten() {
        assertChangeMakesCacheStale("etcd", "touch -t 202101010000 lib/*; echo >lib/etcd.aot");
    }

    /** The JDK is a script that prints its arguments, and that creates the cache when asked to. */
    private void assertChangeMakesCacheStale(String program, String change) {
        String script =
                """
                cd "$2"
                mkdir -p lib jdk/bin
                cp -r "$1/bin" .
                for jar in "$1"/lib/*.jar; do : >"lib/${jar##*/}"; done
                echo '# old' >lib/guava-1.jar
                printf 'JAVA_VERSION="25"\\n# old\\n' >jdk/release
                cat >jdk/bin/java <<'END'
                #!/bin/sh
                # old
                for option; do case $option in -XX:AOTCacheOutput=*) : >"${option#*=}" ;; esac; done
                case $1 in @*) shift ;; esac
                echo "$1"
                END
                chmod +x jdk/bin/java
                touch -t 202001010000 lib/* jdk/release jdk/bin/java
                export JAVA_HOME="$PWD/jdk" QUORATE_AOT=
                QUORATE_AOT=record "bin/$3"
                "bin/$3"
                eval "$4"
                "bin/$3"
                """;

        List<String> firstOptions =
                shell(
                                script,
                                Map.of(),
                                Binaries.home(),
                                members.newDirectory("home"),
                                program,
                                change)
                        .lines()
                        .toList();

        assertTrue(firstOptions.get(0).startsWith("-XX:AOTCache="), firstOptions::toString);
        assertFalse(firstOptions.get(1).startsWith("-XX:AOTCache="), firstOptions::toString);
    }

    /**
     * The JDK is a script, as above. The service user has neither the owner's JAVA_HOME nor umask.
     */
    @Test
    void anotherUserUsesTheOwnersAotCacheOrRecordsAPrivateOne(@TempDir Path home) {
        assumeTrue(shell("id -u", Map.of()).equals("0\n"), "changing the user requires root");
        String script =
                """
                cd "$2"
                mkdir -p lib jdk/bin user
                chown 65534 user
                cp -r "$1/bin" .
                : >lib/only-1.jar
                echo 'JAVA_VERSION="25"' >jdk/release
                cat >jdk/bin/java <<'END'
                #!/bin/sh
                for option; do case $option in -XX:AOTCacheOutput=*) : >"${option#*=}" ;; esac; done
                case $1 in @*) shift ;; esac
                echo "$1"
                END
                chmod -R a+rX . && chmod +x jdk/bin/java
                export JAVA_HOME="$PWD/jdk" QUORATE_AOT= HOME="$PWD/user" XDG_CACHE_HOME=
                as_user='setpriv --reuid=65534 --regid=65534 --clear-groups env'
                umask 077

                $as_user QUORATE_AOT=record bin/etcd
                $as_user bin/etcd
                bin/etcd | grep -c AOTCache= || true
                QUORATE_AOT=record bin/etcd
                $as_user JAVA_HOME= bin/etcd
                """;

        assertEquals(
                """
                -XX:AOTCache=HOME/user/.cache/quorateHOME/etcd.aot
                0
                -XX:AOTCache=HOME/lib/etcd.aot
                """,
                shell(script, Map.of(), Binaries.home(), home).replace(home.toString(), "HOME"));
    }

    @ParameterizedTest
    @CsvSource({"etcd, --version", "etcdctl, version"})
    void aotCacheHasNoMachineCode(String program, String argument) {
        String script =
                """
                QUORATE_AOT=record "$1"
                QUORATE_AOT= QUORATE_JAVA_OPTS=-Xlog:aot "$1" "$2" | sed -n 's/.* Mapped static .*(\\(.*\\))/\\1/p'
                """;
        List<String> regions =
                shell(script, Map.of(), Binaries.home().resolve("bin/" + program), argument)
                        .lines()
                        .toList();

        assertTrue(regions.contains("ReadOnly"), regions::toString);
        assertFalse(regions.contains("Code"), regions::toString);
    }

    @ParameterizedTest
    @CsvSource({
        "'', '', using the AOT cache",
        "off, '', disabled by QUORATE_AOT",
        "'', -XX:ObjectAlignmentInBytes=16, the JVM has rejected"
    })
    void memberLogsWhetherItUsesTheAotCache(String mode, String options, String expected) {
        Member member = members.create("aot", Binaries.quorate()).withProductionJit();
        member.withEnv("QUORATE_AOT", mode).withEnv("QUORATE_JAVA_OPTS", options).start();
        assertTrue(member.log().contains(expected), member::log);
    }

    /** The JVM rejects a cache that was recorded with other modules, or that a heap cannot hold. */
    @ParameterizedTest
    @ValueSource(strings = {"", "-Xmx32m", "-XX:MaxRAM=128m"})
    void etcdutlUsesTheMembersAotCache(String options) {
        String script = "QUORATE_JAVA_OPTS=\"-Xlog:aot $2\" \"$1/bin/etcdutl\" version 2>&1";
        String output = shell(script, Map.of("QUORATE_AOT", ""), Binaries.home(), options);
        assertTrue(output.contains("Using AOT-linked classes: true"), output);
        assertTrue(output.contains("etcdutl version: "), output);
    }

    @ParameterizedTest
    @ValueSource(strings = {"etcd", "etcdctl", "etcdutl", "quorate-pack"})
    void programRunsFromALinkedDirectoryWithCdpath(String program, @TempDir Path directory) {
        String script = "cd \"$2\"; ln -s \"$1/bin\" bin; CDPATH=/usr:. \"bin/$3\" --help 2>&1";
        String help = shell(script, Map.of(), Binaries.home(), directory, program);
        assertTrue(help.contains(program), help);
    }

    @Test
    void memberSurvivesTheSignalsThatEtcdIgnores() {
        Member member = members.start("signals", Binaries.quorate());
        String script =
                """
                for signal in USR1 USR2 PIPE ALRM VTALRM PROF XCPU XFSZ IO PWR 35 64; do kill -$signal $2; done
                "$1"/bin/etcdctl --dial-timeout=60s --command-timeout=60s --endpoints "$3" put k v
                """;
        assertEquals(
                "OK\n", shell(script, Map.of(), Binaries.home(), member.pid(), member.endpoint()));
    }

    @Test
    void misspelledAotModeIsRejected() {
        Exec.Result result =
                Exec.run(
                        List.of(Binaries.quorate().toString()),
                        Map.of("QUORATE_AOT", "recrod"),
                        "");
        assertEquals(1, result.exitCode());
        assertTrue(result.stderr().contains("use \"record\" or \"off\""), result.stderr());
    }

    /**
     * The data is larger than the heap, so the test fails if the default cache sizes ignore the
     * heap size.
     */
    @ParameterizedTest
    @ValueSource(strings = {"file", "xodus"})
    void defaultCachesFitASmallContainer(String backend) throws Exception {
        Member member =
                members.create(
                                backend,
                                Binaries.quorate(),
                                Member.LONG_TIMEOUT_FLAG,
                                "--storage-log=" + backend,
                                "--storage-state=" + backend)
                        .withProductionJit()
                        .withEnv("QUORATE_JAVA_OPTS", "-XX:MaxRAM=512m");
        member.start();
        ByteString value = ByteString.copyFrom(new byte[100_000]);
        int keyCount = 1_400;
        try (EtcdClient client = new EtcdClient(member)) {
            for (int i = 0; i < keyCount; i++) {
                ByteString key = ByteString.copyFromUtf8("key" + i);
                client.kv.put(PutRequest.newBuilder().setKey(key).setValue(value).build()).get();
            }
            for (int i = 0; i < keyCount; i++) {
                ByteString key = ByteString.copyFromUtf8("key" + i);
                RangeRequest range = RangeRequest.newBuilder().setKey(key).build();
                assertEquals(value, client.kv.range(range).get().getKvs(0).getValue());
            }
        }
    }

    /** Runs {@code script} with {@code sh -e} and returns its standard output. */
    private static String shell(String script, Map<String, String> variables, Object... arguments) {
        Map<String, String> environment = new HashMap<>(variables);
        environment.put("JAVA_HOME", System.getProperty("java.home"));
        List<String> command =
                Stream.concat(
                                Stream.of("sh", "-ec", script, "sh"),
                                Stream.of(arguments).map(Object::toString))
                        .toList();
        return Exec.run(command, environment, "").output();
    }

    private static List<Long> pidsWithArguments(String option, Path directory) {
        return ProcessHandle.allProcesses()
                .filter(process -> {
                    String line = process.info().commandLine().orElse("");
                    return line.contains(option) && line.contains(directory.toString());
                })
                .map(ProcessHandle::pid)
                .toList();
    }

    private static Set<Integer> listeningPorts(long pid) throws IOException {
        String descriptors = shell("ls -l /proc/$1/fd || true", Map.of(), pid);
        Set<Integer> ports = new HashSet<>();
        for (String table : List.of("tcp", "tcp6")) {
            Path file = Path.of("/proc/net", table);
            if (!Files.exists(file)) continue;
            for (String line : Files.readAllLines(file)) {
                // Columns: slot, local address, remote address, state, ..., inode.
                String[] columns = line.strip().split("\\s+");
                if (columns[3].equals(TCP_STATE_LISTEN)
                        && descriptors.contains("socket:[" + columns[9] + "]")) {
                    ports.add(Integer.parseInt(columns[1].split(":")[1], 16));
                }
            }
        }
        return ports;
    }
}
