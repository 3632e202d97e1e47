package io.quorate.e2e.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.RawHttpConnection;
import io.quorate.e2e.v2.V2Request;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Tests what a member reads and loads at start-up. */
final class StartupIT {
    private static final ByteString KEY = ByteString.copyFromUtf8("key");

    @RegisterExtension final Members members = Members.perTest();

    /** After the first start, the membership comes from the data directory. */
    @Test
    @Tag("CS-03")
    @Tag("SD-08")
    void initialClusterFlagsAreIgnoredOnRestart() throws Exception {
        Path directory = members.newDirectory("again");
        Member first = members.createIn(directory, "first", Binaries.quorate());
        first.start();
        RangeResponse before;
        try (EtcdClient client = new EtcdClient(first)) {
            client.kv.put(PutRequest.newBuilder().setKey(KEY).setValue(KEY).build()).get();
            before = client.kv.range(RangeRequest.newBuilder().setKey(KEY).build()).get();
        }
        first.stop();
        Member second =
                members.createIn(
                        directory,
                        "second",
                        Binaries.quorate(),
                        "--initial-cluster=other=http://127.0.0.1:1,more=http://127.0.0.1:2",
                        "--initial-cluster-state=existing",
                        "--initial-cluster-token=another");
        second.start();
        try (EtcdClient client = new EtcdClient(second)) {
            RangeResponse after =
                    client.kv.range(RangeRequest.newBuilder().setKey(KEY).build()).get();
            assertEquals(before.getKvsList(), after.getKvsList());
            assertEquals(before.getHeader().getClusterId(), after.getHeader().getClusterId());
            assertEquals(before.getHeader().getMemberId(), after.getHeader().getMemberId());
        }
    }

    /** A member that receives no v2 requests must not pay the cost of loading Jersey. */
    @Test
    void jerseyIsLoadedLazilyOnFirstV2Request() throws Exception {
        Path classLoadLog = members.newDirectory("classes").resolve("loaded");
        Member member =
                members.create("idle", Binaries.quorate())
                        .withEnv("QUORATE_JAVA_OPTS", "-Xlog:class+load:file=" + classLoadLog);
        member.start();
        try (EtcdClient client = new EtcdClient(member)) {
            client.kv.put(PutRequest.newBuilder().setKey(KEY).setValue(KEY).build()).get();
        }
        assertEquals(List.of(), loadedJerseyClasses(classLoadLog));
        try (RawHttpConnection connection = new RawHttpConnection(member.clientPort())) {
            assertEquals(200, V2Request.get("/", "").exchange(connection).status());
        }
        assertNotEquals(List.of(), loadedJerseyClasses(classLoadLog));
    }

    /** Ignores {@code jakarta.inject}, which the composition root uses at every start. */
    private static List<String> loadedJerseyClasses(Path classLoadLog) throws IOException {
        try (Stream<String> lines = Files.lines(classLoadLog)) {
            return lines.filter(line ->
                            line.matches(".* (org\\.glassfish|jakarta(?!\\.inject\\.))\\..*"))
                    .toList();
        }
    }
}
