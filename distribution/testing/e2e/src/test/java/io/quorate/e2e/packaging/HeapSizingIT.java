package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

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
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** How {@code bin/memory.sh} finds the memory limit, and what the server does with it. */
@Tag("nightly")
final class HeapSizingIT {
    @RegisterExtension final Members members = Members.perTest();
    @TempDir Path directory;

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    --memory-limit=512MiB                  |                                    | 512
                    -memory-limit 1Gi --name a             |                                    | 1024
                    --memory-limit=1g --memory-limit=2G    |                                    | 2048
                    --memory-limit 268435456               |                                    | 256
                    --name a                               |                                    | 300
                    --memory-limit=0                       |                                    | 0
                    --memory-limit=1.5GiB                  |                                    | 0
                    --memory-limit=99999999999TiB          |                                    | 0
                    --memory-limit=1g --config-file c      | name: a                            | 1024
                    --memory-limit=1g --config-file c      | memory-limit: 0                    | 0
                    --config-file=c                        | memory-limit: 512MiB # was 1GiB    | 512
                    --config-file=c                        | memory-limit: "2Gi"                | 2048
                    --config-file=c                        | '# memory-limit: 512MiB'           | 300
                    --config-file=c                        | 'memory-limit: # 512MiB'           | 300
                    --config-file=c                        | {"a":1,"memory-limit":"1g","b":2}  | 1024
                    --config-file=c                        | {"memory-limit":"","b":2147483648} | 300
                    --config-file=c                        | {name: &n 1Gi, memory-limit: *n}   | 1024
                    --config-file=c                        | {<<: {Memory-Limit: 1Gi}}          | 1024
                    --config-file=c                        | {a: {memory-limit: 1Gi}}           | 300
                    --config-file=c                        | {memory-limit: 1Gi                 | 300
                    """)
    void configuredLimitFollowsServerPrecedence(String arguments, String file, long expectedMib)
            throws IOException {
        if (file != null) write("c", file);
        assertEquals(
                expectedMib,
                limitMib("ETCD_MEMORY_LIMIT=300m; read_configured_limit " + arguments));
    }

    @ParameterizedTest
    @CsvSource({
        "--name a, '', '', 327",
        "--crypto-plugin fips, '', '', 245",
        "-crypto-plugin=fips, '', '', 245",
        "--name a, '', --crypto-plugin=fips, 245",
        "--crypto-plugin=jdk, '', --crypto-plugin=fips, 327",
        "--config-file=c, crypto-plugin: \"fips\", '', 245",
        "--config-file=c --crypto-plugin=fips, '# crypto-plugin: fips', '', 327"
    })
    void cryptographyPluginTakesAQuarterOfTheHeap(
            String arguments, String file, String defaults, int heapMib) throws IOException {
        write("c", file);
        write("lib/distribution.conf", defaults);
        Exec.Result result =
                shell(
                        ". \"$1\"/bin/memory.sh; home=. jvm=; read_configured_limit %s; read_crypto_plugin %<s; lower_limit 512m; apply_memory_limit; echo $jvm"
                                .formatted(arguments));
        assertTrue(result.stdout().contains("-Xmx" + heapMib + "m"), result::toString);
    }

    @Test
    void lowestLimitOfNestedCgroupsApplies() throws IOException {
        write("proc/meminfo", "MemTotal: 8388608 kB\n");
        write("proc/self/cgroup", "0::/system.slice/etcd.service\n");
        write("sys/fs/cgroup/system.slice/etcd.service/memory.max", "max\n");
        assertEquals(0, limitMib("read_cgroup_limit ."));

        write("sys/fs/cgroup/system.slice/memory.max", (1024 << 20) + "\n");
        assertEquals(1024, limitMib("read_cgroup_limit ."));

        write("sys/fs/cgroup/system.slice/etcd.service/memory.high", (512 << 20) + "\n");
        assertEquals(512, limitMib("read_cgroup_limit ."));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ETCD_MEMORY_LIMIT=; read_configured_limit",
                "read_configured_limit --memory-limit=",
                "read_configured_limit --memory-limit=0",
                "read_configured_limit --memory-limit=2GiB",
                "read_configured_limit --config-file=empty.yml",
                "read_configured_limit --config-file=null.json"
            })
    void cgroupLimitAppliesUnlessALowerOneIsConfigured(String configure) throws IOException {
        write("empty.yml", "memory-limit: \"\"\n");
        write("null.json", "{\"memory-limit\": null, \"snapshot-count\": 10000}");
        write("proc/meminfo", "MemTotal: 8388608 kB\n");
        write("proc/self/cgroup", "0::/\n");
        write("sys/fs/cgroup/memory.max", (512 << 20) + "\n");
        assertEquals(512, limitMib(configure + "; read_cgroup_limit ."));
    }

    @Test
    void cgroupV1LimitIsFoundAtRootOfContainerMount() throws IOException {
        write("proc/meminfo", "MemTotal: 8388608 kB\n");
        write("proc/self/cgroup", "5:cpu,cpuacct:/\n4:memory:/docker/abc\n0::/\n");
        write("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
        assertEquals(0, limitMib("read_cgroup_limit ."));

        write("sys/fs/cgroup/memory/memory.limit_in_bytes", (512 << 20) + "\n");
        assertEquals(512, limitMib("read_cgroup_limit ."));
    }

    @ParameterizedTest
    @CsvSource({"384Mi, 536870912, 128", "384Mi, max, 0", "'', 536870912, 0", "0, 536870912, 0"})
    void toolsGetWhatMemberLeavesOfContainer(String member, String container, long expectedMib)
            throws IOException {
        write("proc/meminfo", "MemTotal: 8388608 kB\n");
        write("proc/self/cgroup", "0::/\n");
        write("sys/fs/cgroup/memory.max", container + "\n");
        assertEquals(
                expectedMib,
                limitMib("ETCD_MEMORY_LIMIT=" + member + "; read_limit_beside_member ."));
    }

    @ParameterizedTest
    @CsvSource({"'', 98", "-Xmx200m, 200"})
    void heapIsSizedFromLimitUnlessSetExplicitly(String javaOptions, long heapMib) {
        Member member =
                members.create("sized", Binaries.quorate(), "--memory-limit=256MiB")
                        .withProductionJit()
                        .withEnv("QUORATE_JAVA_OPTS", javaOptions);
        member.start();
        String fields =
                "\"memory-limit-bytes\":%d,\"heap-bytes\":%d".formatted(256 << 20, heapMib << 20);
        assertTrue(member.log().contains(fields), member::diagnostics);
    }

    @ParameterizedTest
    @CsvSource({
        "--memory-limit=128MiB, the memory limit of 128 MiB is too low",
        "--memory-limit=256MiB --max-request-bytes=10485760, too low for --max-request-bytes",
        "--memory-limit=512, the unit is missing",
        "--memory-limit=512MB, must be a whole number of bytes",
        "--config-file=/dev/stdin, the JVM was not sized for --memory-limit"
    })
    void unusableLimitIsRejected(String arguments, String message) {
        Exec.Result result = shell("echo memory-limit: 256MiB | \"$1\"/bin/etcd " + arguments);
        assertTrue(result.exitCode() > 0 && result.stderr().contains(message), result::toString);
        assertFalse(result.stderr().contains("discovery failed"), result::toString);
    }

    @Test
    void memberWithTooLittleMemoryForItsDataSaysSoAndKeepsIt() throws Exception {
        Member member = members.create("shrunk", Binaries.quorate(), Member.LONG_TIMEOUT_FLAG);
        member.withEnv("ETCD_MEMORY_LIMIT", "2GiB").start();
        Random random = new Random(0);
        byte[] key = new byte[100_000];
        try (EtcdClient client = new EtcdClient(member)) {
            for (int i = 0; i < 900; i++) {
                random.nextBytes(key);
                client.kv
                        .put(PutRequest.newBuilder().setKey(ByteString.copyFrom(key)).build())
                        .get();
            }
        }
        member.stop();

        member.withEnv("ETCD_MEMORY_LIMIT", "224MiB").launch();
        assertEquals(1, member.awaitExit(), member::diagnostics);
        assertTrue(member.log().contains("not enough memory for this data"), member::diagnostics);

        member.withEnv("ETCD_MEMORY_LIMIT", "2GiB").start();
        try (EtcdClient client = new EtcdClient(member)) {
            var lastKey = RangeRequest.newBuilder().setKey(ByteString.copyFrom(key)).build();
            assertEquals(1, client.kv.range(lastKey).get().getCount());
        }
    }

    private long limitMib(String commands) {
        String prelude = "home=$1 tool=etcd jvm= modules=; . \"$1\"/bin/start.sh; ";
        Exec.Result result = shell(prelude + commands + "; echo $((${limit:-0} >> 20))");
        assertEquals("", result.stderr());
        return Long.parseLong(result.stdout().strip());
    }

    private Exec.Result shell(String script) {
        List<String> command = new ArrayList<>(List.of("sh", "-euc", "cd \"$2\"; " + script, "sh"));
        command.addAll(List.of(Binaries.home().toString(), directory.toString()));
        return Exec.run(command, Map.of("JAVA_HOME", System.getProperty("java.home")), "");
    }

    private void write(String file, String content) throws IOException {
        Path path = directory.resolve(file);
        Files.createDirectories(path.getParent());
        Files.writeString(path, content);
    }
}
