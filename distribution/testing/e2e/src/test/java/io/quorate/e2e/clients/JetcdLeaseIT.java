package io.quorate.e2e.clients;

import static io.quorate.e2e.clients.JetcdScenario.await;
import static io.quorate.e2e.clients.JetcdScenario.bytes;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.Lease;
import io.etcd.jetcd.lease.LeaseGrantResponse;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.lease.LeaseTimeToLiveResponse;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.support.CloseableClient;
import io.etcd.jetcd.support.Observers;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchEvent.EventType;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Compares jetcd's lease operations on Quorate and etcd. */
@Tag("ci")
public final class JetcdLeaseIT {
    private static final ByteSequence A = bytes("a");
    private static final ByteSequence B = bytes("b");
    private static final LeaseOption WITH_KEYS = LeaseOption.builder().withAttachedKeys().build();
    private static final long UNKNOWN_LEASE = 0xdead;

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("LE-01")
    @Tag("LE-04")
    @Tag("LE-05")
    @Tag("LE-06")
    @Tag("LE-07")
    @Tag("LE-10")
    void grantAndRevokeMatchEtcd() throws Exception {
        JetcdScenario.assertTranscript(
                members,
                """
                grant 60: 60
                grant 0: 2
                grant too long failed: OUT_OF_RANGE: etcdserver: too large lease TTL
                TTL with keys: some of 60, keys [a, b]
                TTL without keys: some of 60, keys []
                keep alive: 60
                after detaching b: some of 60, keys [a]
                revoke: 5
                a: 0
                b: 1
                time to live: expired of 0, keys []
                keep alive failed: etcdserver: requested lease not found
                revoke again failed: NOT_FOUND: etcdserver: requested lease not found
                revoke unknown failed: NOT_FOUND: etcdserver: requested lease not found
                """,
                JetcdLeaseIT::runGrantAndRevokeScenario,
                // The minimum TTL follows from the election timeout.
                Member.SHORT_TIMEOUT_FLAG);
    }

    public static void runGrantAndRevokeScenario(JetcdScenario scenario) {
        Lease leaseClient = scenario.client().getLeaseClient();
        KV kv = scenario.client().getKVClient();
        scenario.recordResponse("grant 60", leaseClient.grant(60), LeaseGrantResponse::getTTL);
        scenario.recordResponse("grant 0", leaseClient.grant(0), LeaseGrantResponse::getTTL);
        scenario.recordResponse(
                "grant too long", leaseClient.grant(9_000_000_001L), LeaseGrantResponse::getTTL);
        long lease = scenario.grantLease();
        PutOption withLease = PutOption.builder().withLeaseId(lease).build();
        await(kv.put(B, bytes("1"), withLease));
        await(kv.put(A, bytes("1"), withLease));
        scenario.recordResponse(
                "TTL with keys", leaseClient.timeToLive(lease, WITH_KEYS), JetcdLeaseIT::format);
        scenario.recordResponse(
                "TTL without keys",
                leaseClient.timeToLive(lease, LeaseOption.DEFAULT),
                JetcdLeaseIT::format);
        scenario.recordResponse(
                "keep alive", leaseClient.keepAliveOnce(lease), LeaseKeepAliveResponse::getTTL);
        await(kv.put(B, bytes("2")));
        scenario.recordResponse(
                "after detaching b",
                leaseClient.timeToLive(lease, WITH_KEYS),
                JetcdLeaseIT::format);
        scenario.recordResponse(
                "revoke",
                leaseClient.revoke(lease),
                response -> response.getHeader().getRevision());
        scenario.recordResponse("a", kv.get(A), response -> response.getCount());
        scenario.recordResponse("b", kv.get(B), response -> response.getCount());
        scenario.recordResponse(
                "time to live", leaseClient.timeToLive(lease, WITH_KEYS), JetcdLeaseIT::format);
        scenario.recordResponse(
                "keep alive", leaseClient.keepAliveOnce(lease), LeaseKeepAliveResponse::getTTL);
        scenario.recordResponse("revoke again", leaseClient.revoke(lease), _ -> "done");
        scenario.recordResponse("revoke unknown", leaseClient.revoke(UNKNOWN_LEASE), _ -> "done");
    }

    @Test
    @Tag("LE-07")
    @Tag("LE-10")
    @Tag("WA-18")
    void leaseExpiresOnlyAfterKeepAliveStops() throws Exception {
        JetcdScenario.assertTranscript(
                members,
                """
                five renewals: true
                deleted: false, failed: false
                kept: 1
                left: DELETE 3
                time to live: expired of 0, keys []
                """,
                JetcdLeaseIT::runExpiryScenario);
    }

    /**
     * jetcd renews three times per TTL, so the fifth response arrives after the original TTL has
     * passed.
     */
    private static void runExpiryScenario(JetcdScenario scenario) throws Exception {
        Lease leaseClient = scenario.client().getLeaseClient();
        KV kv = scenario.client().getKVClient();
        long lease = await(leaseClient.grant(10)).getID();
        await(kv.put(A, bytes("1"), PutOption.builder().withLeaseId(lease).build()));
        CompletableFuture<WatchEvent> deleteEvent = scenario.firstEvent(A, EventType.DELETE);
        CountDownLatch renewals = new CountDownLatch(5);
        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        CloseableClient keepAlive =
                leaseClient.keepAlive(
                        lease,
                        Observers.<LeaseKeepAliveResponse>builder()
                                .onNext(_ -> renewals.countDown())
                                .onError(failure::complete)
                                .build());
        scenario.recordLine("five renewals: " + renewals.await(60, TimeUnit.SECONDS));
        scenario.recordLine("deleted: " + deleteEvent.isDone() + ", failed: " + failure.isDone());
        scenario.recordResponse("kept", kv.get(A), response -> response.getCount());
        keepAlive.close();
        scenario.recordResponse(
                "left", deleteEvent, event -> event.getEventType() + " " + modRevision(event));
        scenario.recordResponse(
                "time to live", leaseClient.timeToLive(lease, WITH_KEYS), JetcdLeaseIT::format);
    }

    private static long modRevision(WatchEvent event) {
        return event.getKeyValue().getModRevision();
    }

    /** Formats a response without the exact remaining TTL, and with its unordered keys sorted. */
    private static String format(LeaseTimeToLiveResponse response) {
        return "%s of %d, keys %s"
                .formatted(
                        response.getTTL() < 0 ? "expired" : "some",
                        response.getGrantedTTL(),
                        response.getKeys().stream().map(ByteSequence::toString).sorted().toList());
    }
}
