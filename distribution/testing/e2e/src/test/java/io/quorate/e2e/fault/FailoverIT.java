package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** Kills the leader while clients of the followers, which never retry, have requests in flight. */
@Tag("ci")
final class FailoverIT {
    private static final int CLIENTS_PER_MEMBER = 4;

    @RegisterExtension final Members members = Members.perTest();
    private final AtomicLong writes = new AtomicLong();
    private final AtomicBoolean stopped = new AtomicBoolean();

    @Test
    void followersDetectTheExitAndApplyEachWriteOnce() throws Exception {
        List<String> names = List.of("a", "b", "c");
        Cluster cluster = new Cluster(members, Binaries.quorate());
        // Keeps a stall from causing an election before the kill.
        names.forEach(name -> cluster.withMember(name, "--election-timeout=10000"));
        Member leader = cluster.start().awaitLeader();
        List<Member> followers =
                names.stream().map(cluster::member).filter(member -> member != leader).toList();
        List<Future<?>> clients = new ArrayList<>();
        try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
            try {
                for (Member follower : followers) {
                    for (int i = 0; i < CLIENTS_PER_MEMBER; i++) {
                        String key = follower.name() + i;
                        clients.add(executor.submit(() -> writeAndRead(follower, key)));
                    }
                }
                awaitMoreWrites(cluster, clients);
                leader.kill();
                awaitMoreWrites(cluster, clients);
            } finally {
                stopped.set(true);
            }
        }
        for (Future<?> client : clients) client.get();
        assertTrue(
                followers.stream().anyMatch(follower -> follower.log().contains("found leader")),
                cluster::diagnostics);
    }

    private void awaitMoreWrites(Cluster cluster, List<Future<?>> clients) {
        long target = writes.get() + 100;
        cluster.await(() -> writes.get() >= target || clients.stream().anyMatch(Future::isDone));
    }

    /** The version of the key counts the writes that were applied. */
    private void writeAndRead(Member member, String key) {
        ByteString keyBytes = ByteString.copyFromUtf8(key);
        try (var client = new EtcdClient(member)) {
            for (long version = 1; !stopped.get(); version++) {
                client.kvBlocking.put(PutRequest.newBuilder().setKey(keyBytes).build());
                var range =
                        client.kvBlocking.range(RangeRequest.newBuilder().setKey(keyBytes).build());
                assertEquals(version, range.getKvs(0).getVersion(), key);
                writes.incrementAndGet();
            }
        }
    }
}
