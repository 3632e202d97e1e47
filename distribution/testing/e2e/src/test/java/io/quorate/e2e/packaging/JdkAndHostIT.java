package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Every program on a host that appears to have 256 CPUs and 1 TiB. {@code -Dprograms.jdk=DIRECTORY}
 * selects their JDK, and {@code -Dprograms.record=true} also records a cache with it.
 */
@Tag("nightly")
final class JdkAndHostIT {
    private static final String JDK =
            System.getProperty("programs.jdk", System.getProperty("java.home"));

    private static Map<String, String> environment;

    @RegisterExtension final Members members = Members.perTest();
    @TempDir Path directory;

    @BeforeAll
    static void compileLibrary(@TempDir Path output) {
        String library = output.resolve("large-host.so").toString();
        var command = List.of("cc", "-shared", "-fPIC", "-o", library, "src/test/c/large-host.c");
        Exec.Result result = Exec.run(command, Map.of(), "");
        assertEquals(0, result.exitCode(), result::toString);
        environment = Map.of("LD_PRELOAD", library, "JAVA_HOME", JDK, "QUORATE_AOT", "");
    }

    @Test
    void clientReachesMemberThroughGatewayAndProxyWithoutJvmMessages() {
        Member member = members.create("member", Binaries.quorate(), "--memory-limit=256MiB");
        start(member, "ready to serve client requests");
        Member proxy = startRelay("grpc-proxy", member, "started gRPC proxy");
        Member gateway = startRelay("gateway", proxy, "ready to proxy client requests");

        String put = "etcdctl --dial-timeout=60s --command-timeout=60s put k v --endpoints=";
        assertEquals(new Exec.Result(0, "OK\n", ""), shell(put + gateway.endpoint()));

        assertTrue(member.residentBytes() < 256 << 20);
        for (Member server : List.of(member, proxy, gateway)) {
            assertTrue(server.log().lines().allMatch(line -> line.startsWith("{")), server::log);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "etcd --name a --version, '', 32768, 64",
        "etcd --memory-limit=256MiB --version, '', 98, 8",
        "etcd --memory-limit=512GiB --version, '', 31744, 64",
        "etcd grpc-proxy --help, -XX:MaxRAM=256m, 98, 8",
        "etcd gateway --help, '', 256, 64",
        "etcdctl version, '', 29696, 4",
        "etcdctl version, -XX:MaxRAM=512m, 360, 4",
        "etcdctl version, -Xmx8g, 8192, 4",
        "etcdutl version, '', 32768, 4",
        "quorate-pack --help, '', 32768, 4"
    })
    void jvmIsNotSizedForTheHost(String command, String options, long maxHeapMib, int maxCpus) {
        Exec.Result result =
                shell("QUORATE_JAVA_OPTS='-XX:+PrintFlagsFinal " + options + "' " + command);

        assertEquals("", result.stderr());
        assertEquals(0, result.exitCode());
        assertFlagAtMost(64 << 20, "InitialHeapSize", result);
        assertFlagAtMost(maxHeapMib << 20, "MaxHeapSize", result);
        assertFlagAtMost(maxCpus, "ActiveProcessorCount", result);
    }

    @Test
    @EnabledIfSystemProperty(named = "programs.record", matches = "true")
    void memberUsesTheCacheThatItsJdkHasRecorded() {
        assertEquals(
                new Exec.Result(0, "", ""),
                shell("cp -r \"$1/.\" . && QUORATE_AOT=record bin/etcd"));
        Member member = members.create("member", directory.resolve("bin/etcd"));
        start(member, "ready to serve client requests");
        assertTrue(member.log().contains("using the AOT cache"), member::log);
    }

    @Test
    void outputToClosedDescriptorsIsDiscarded() {
        assertEquals(new Exec.Result(0, "", ""), shell("etcdutl version >&-"));
        String usageError = "etcdctl get a --prefix --from-key";
        assertEquals(shell(usageError).exitCode(), shell(usageError + " 2>&-").exitCode());
    }

    @Test
    void toolSkipsAnOptionsFileWithAnAgent() {
        Exec.Result result =
                shell(
                        "echo -javaagent:a.jar >f; QUORATE_JAVA_OPTS=-XX:VMOptionsFile=f etcdctl version");
        assertEquals(0, result.exitCode(), result::toString);
    }

    /** The JDK claims a future version, and the first shipped option is one that it lacks. */
    @ParameterizedTest
    @CsvSource({
        "'', '', ''",
        "-XX:MaxRAM=1g --add-modules java.sql, -Xss1m, ''",
        "-XX:MaxGCPauseMilis=9, '', MaxGCPauseMilis",
        "-Xmz1g, '', -Xmz1g",
        "-XX:MaxRAM=512mb, '', invalid size",
        "@own.options, '', Mistyped",
        "'', -XX:+Appended, Appended"
    })
    void futureJdkSkipsOnlyShippedOptions(String variable, String appendedLine, String error) {
        String script =
                """
                mkdir -p jdk/bin conf
                echo 'JAVA_VERSION="99"' >jdk/release
                { echo '#!/bin/sh'; echo "exec '$JAVA_HOME/bin/java'" '"$@"'; } >jdk/bin/java
                chmod +x jdk/bin/java
                cp -r "$1/bin" . && ln -s "$1/lib" .
                echo -XX:+Mistyped >own.options
                { echo -XX:Dropped=1; cat "$1/conf/jvm.options"; echo '%s'; } >conf/jvm.options
                JAVA_HOME=$PWD/jdk QUORATE_JAVA_OPTS='%s' bin/etcd --version
                """;
        Exec.Result result = shell(script.formatted(appendedLine, variable));

        assertEquals(error.isEmpty() ? 0 : 1, result.exitCode(), result::toString);
        assertEquals(error.isEmpty(), result.stderr().isEmpty(), result::toString);
        assertTrue(result.stderr().contains(error), result::toString);
    }

    /** A count of 0 means that the JVM chooses. */
    @ParameterizedTest
    @CsvSource({
        "256, 0,    unlimited, a/cpu.max,                    max 100000,    64",
        "256, 1g,   unlimited, pids/pids.max,                max,           32",
        "256, 256m, unlimited, cpu.max,                      250000 100000, 3",
        "256, 256m, unlimited, 'cpu,cpuacct/cpu.cfs_quota_us', 200000,      2",
        "256, 256m, unlimited, 'cpu,cpuacct/cpu.cfs_quota_us', -1,          8",
        "256, 0,    unlimited, a/pids.max,                   256,           16",
        "256, 0,    unlimited, pids/pids.max,                512,           32",
        "256, 0,    128,       a/pids.max,                   max,           8",
        "6,   256m, unlimited, a/pids.max,                   max,           0"
    })
    void cpuCountFollowsTheLowestLimit(
            int hostCpus, String memory, String ulimit, String file, String value, int expected) {
        String script =
                """
                mkdir -p proc/self sys/fs/cgroup/a sys/fs/cgroup/pids sys/fs/cgroup/cpu,cpuacct
                printf '2:pids:/a\\n1:cpu,cpuacct:/a\\n0::/a\\n' >proc/self/cgroup
                echo 100000 >sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us
                echo %s >sys/fs/cgroup/%s
                nproc() { echo %d; }
                ulimit() { echo %s; }
                . "$1/bin/memory.sh"
                jvm=0
                lower_limit %s
                limit_cpus . 64
                echo "${jvm#*=}"
                """;
        assertEquals(
                new Exec.Result(0, expected + "\n", ""),
                shell(script.formatted(value, file, hostCpus, ulimit, memory)));
    }

    private static void assertFlagAtMost(long max, String name, Exec.Result result) {
        Matcher flag = Pattern.compile(" " + name + " += (\\S+)").matcher(result.stdout());
        assertTrue(flag.find(), result::toString);
        long value = Long.parseLong(flag.group(1));
        assertTrue(value > 0 && value <= max, flag.group());
    }

    private Member startRelay(String command, Member target, String readyLine) {
        Member relay = members.create(command, Binaries.quorate());
        String script =
                "exec \"$0\" %s start --endpoints=%s --listen-addr=%s"
                        .formatted(command, target.endpoint(), relay.endpoint());
        start(relay.withLauncher("sh", "-c", script), readyLine);
        return relay;
    }

    private static void start(Member server, String readyLine) {
        environment.forEach(server::withEnv);
        var ready = server.withProductionJit().whenLogged(readyLine);
        server.launch();
        server.await(ready);
    }

    private Exec.Result shell(String script) {
        String prelude = "cd \"$0\"; PATH=$1/bin:$PATH; ";
        String home = Binaries.home().toString();
        var command = List.of("sh", "-euc", prelude + script, directory.toString(), home);
        return Exec.run(command, environment, "");
    }
}
