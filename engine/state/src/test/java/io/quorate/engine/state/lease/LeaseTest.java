package io.quorate.engine.state.lease;

import static io.quorate.engine.state.Requests.all;
import static io.quorate.engine.state.Requests.bytes;
import static io.quorate.engine.state.Requests.compare;
import static io.quorate.engine.state.Requests.get;
import static io.quorate.engine.state.Requests.put;
import static io.quorate.engine.state.Requests.txn;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.Compare.CompareResult;
import io.quorate.api.proto.Compare.CompareTarget;
import io.quorate.api.proto.LeaseCheckpoint;
import io.quorate.api.proto.PutRequest;
import io.quorate.engine.state.Requests;
import io.quorate.engine.state.StateMachineFixture;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.schema.KeyValueCodec;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.RevisionKey;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Tests how grants, puts, checkpoints and revocations change the lease state. */
class LeaseTest {
    private final StateMachineFixture fixture = new StateMachineFixture();

    @AfterEach
    void stop() {
        fixture.close();
    }

    @Test
    @Tag("LE-01")
    @Tag("LE-03")
    @Tag("ER-13")
    void grantCreatesLeaseWithoutNewRevision() {
        assertEquals(new Result.LeaseGrant(1, 7, 60), fixture.apply(new Command.LeaseGrant(7, 60)));
        assertEquals(Optional.of(new Lease(7, 60, 0)), fixture.state.leases().get(7));
        fixture.assertRejected(EtcdError.LEASE_EXISTS, new Command.LeaseGrant(7, 5));
        assertEquals(List.of(new Lease(7, 60, 0)), fixture.state.leases().all());
    }

    @Test
    @Tag("LE-05")
    @Tag("ER-14")
    void grantRejectsTtlAboveMaximum() {
        fixture.apply(new Command.LeaseGrant(1, Lease.MAX_TTL_SECONDS));
        fixture.assertRejected(
                EtcdError.LEASE_TTL_TOO_LARGE,
                new Command.LeaseGrant(2, Lease.MAX_TTL_SECONDS + 1));
        assertEquals("etcdserver: too large lease TTL", EtcdError.LEASE_TTL_TOO_LARGE.message());
        assertEquals(11, EtcdError.LEASE_TTL_TOO_LARGE.grpcCode());
    }

    @Test
    @Tag("LE-06")
    @Tag("SE-08")
    @Tag("SE-07")
    void revokeDeletesKeysInOrderInOneRevision() {
        fixture.apply(new Command.LeaseGrant(7, 60));
        fixture.put("b0", "stays");
        for (String key : "c a b".split(" ")) fixture.apply(putWithLease(key, 7));
        assertEquals("a b c", attachedKeys(7));
        assertEquals(new Result.Done(6), fixture.apply(new Command.LeaseRevoke(7)));
        assertEquals("b0=stays", fixture.content(0));
        assertEquals("a=v b=v b0=stays c=v", fixture.content(5));
        assertEquals(Optional.empty(), fixture.state.leases().get(7));
        fixture.commit();
        // Sub revisions are assigned in key order.
        try (ReadView view = fixture.store.view()) {
            for (int subRevision = 0; subRevision < 3; subRevision++) {
                byte[] record = view.get(Keyspaces.KEY, RevisionKey.of(6, subRevision, true));
                assertEquals(
                        "" + (char) ('a' + subRevision),
                        Requests.text(KeyValueCodec.decode(record).key()));
            }
        }
        fixture.assertRejected(EtcdError.LEASE_NOT_FOUND, new Command.LeaseRevoke(7));
    }

    @Test
    @Tag("LE-06")
    void revokeWithoutKeysKeepsRevision() {
        fixture.apply(new Command.LeaseGrant(7, 60));
        assertEquals(new Result.Done(1), fixture.apply(new Command.LeaseRevoke(7)));
    }

    @Test
    @Tag("KV-32")
    @Tag("KV-36")
    @Tag("SE-78")
    @Tag("SE-79")
    void keyIsAttachedToLeaseOfLastPut() {
        fixture.apply(new Command.LeaseGrant(7, 60));
        fixture.apply(new Command.LeaseGrant(8, 60));
        for (String key : "a b c d".split(" ")) fixture.apply(putWithLease(key, 7));
        fixture.apply(putWithLease("a", 8));
        fixture.put("b", "free");
        fixture.apply(
                new Command.Put(
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("c"))
                                .setValue(ByteString.copyFromUtf8("kept"))
                                .setIgnoreLease(true)
                                .build()));
        fixture.delete("d");
        assertEquals("c", attachedKeys(7));
        assertEquals("a", attachedKeys(8));
        assertEquals(8, fixture.range(get("a")).kvs().getFirst().lease());
        assertEquals(7, fixture.range(get("c")).kvs().getFirst().lease());
        fixture.apply(new Command.LeaseRevoke(7));
        assertEquals("a=v b=free", fixture.content(0));
    }

    @Test
    @Tag("TX-10")
    @Tag("TX-20")
    void txnComparesLeasesAndFailsAtomicallyOnUnknownLease() {
        fixture.apply(new Command.LeaseGrant(7, 60));
        var hasLease7 = compare("a", CompareTarget.LEASE, CompareResult.EQUAL, 7);
        var putWithLeaseOp = putWithLease("a", 7);
        assertEquals(
                false,
                fixture.txn(txn(List.of(hasLease7), List.of(), List.of(putWithLeaseOp)))
                        .succeeded());
        assertEquals(true, fixture.txn(txn(List.of(hasLease7), List.of(), List.of())).succeeded());
        fixture.assertRejected(
                EtcdError.LEASE_NOT_FOUND,
                txn(List.of(), List.of(put("x", "1"), putWithLease("y", 9)), List.of()));
        assertEquals("a", attachedKeys(7));
        // Deleting a key in a transaction detaches it.
        fixture.txn(txn(List.of(), List.of(Requests.delete("a"), put("b", "1")), List.of()));
        assertEquals("", attachedKeys(7));
    }

    @Test
    @Tag("LE-15")
    @Tag("SE-74")
    void checkpointSurvivesRestartAndIsClearedByZero() {
        fixture.apply(new Command.LeaseGrant(7, 600));
        fixture.apply(checkpoint(7, 300));
        fixture.apply(checkpoint(99, 300));
        fixture.restart();
        assertEquals(List.of(new Lease(7, 600, 300)), fixture.state.leases().all());
        assertEquals(300, fixture.state.leases().get(7).orElseThrow().effectiveTtl());
        fixture.apply(checkpoint(7, 0));
        assertEquals(600, fixture.state.leases().get(7).orElseThrow().effectiveTtl());
    }

    @Test
    void onlyCommittedLeasesAndAttachmentsSurviveCrash() {
        fixture.apply(new Command.LeaseGrant(7, 60));
        fixture.apply(putWithLease("a", 7));
        fixture.apply(putWithLease("gone", 7));
        fixture.delete("gone");
        fixture.restart();
        assertEquals("a", attachedKeys(7));
        fixture.apply(new Command.LeaseGrant(8, 60));
        fixture.apply(putWithLease("a", 8));
        fixture.crash();
        assertEquals(List.of(new Lease(7, 60, 0)), fixture.state.leases().all());
        assertEquals("a", attachedKeys(7));
        fixture.apply(new Command.LeaseRevoke(7));
        fixture.restart();
        assertEquals(List.of(), fixture.state.leases().all());
        assertEquals("", fixture.keys(all()));
    }

    @Test
    @Tag("DD-05")
    void recordFormatMatchesEtcd() {
        // ID (field 1) = 1234, TTL (field 2) = 300, RemainingTTL (field 3) = 120.
        byte[] record = HexFormat.of().parseHex("08d20910ac021878");
        Lease lease = new Lease(1234, 300, 120);
        assertArrayEquals(record, LeaseCodec.encode(lease));
        assertEquals(lease, LeaseCodec.decode(LeaseCodec.key(1234), record));
        Lease negativeIdLease = new Lease(-5, 2, 0);
        assertEquals(
                negativeIdLease,
                LeaseCodec.decode(LeaseCodec.key(-5), LeaseCodec.encode(negativeIdLease)));
    }

    @Test
    void rejectsMalformedRecord() {
        byte[] truncatedRecord = {8, (byte) 0x80};
        assertThrows(
                StorageException.CorruptionException.class,
                () -> LeaseCodec.decode(LeaseCodec.key(1), truncatedRecord));
        byte[] otherLeaseRecord = LeaseCodec.encode(new Lease(2, 5, 0));
        assertThrows(
                StorageException.CorruptionException.class,
                () -> LeaseCodec.decode(LeaseCodec.key(1), otherLeaseRecord));
    }

    /** The duration is only logged; the test asserts that a single revision is used. */
    @Test
    @Tag("T27")
    void revokesLeaseWithManyKeysInOneRevision() {
        int keyCount = Integer.getInteger("quorate.state.leaseKeys", 20_000);
        fixture.apply(new Command.LeaseGrant(7, 60));
        for (int i = 0; i < keyCount; i++) fixture.apply(putWithLease("key-%08d".formatted(i), 7));
        fixture.commit();
        long startNanos = System.nanoTime();
        fixture.apply(new Command.LeaseRevoke(7));
        long applyEndNanos = System.nanoTime();
        fixture.commit();
        System.out.printf(
                "revoke of %d keys: apply %d ms, commit %d ms%n",
                keyCount,
                (applyEndNanos - startNanos) / 1_000_000,
                (System.nanoTime() - applyEndNanos) / 1_000_000);
        assertEquals(keyCount + 2, fixture.state.revision());
        assertEquals(0, fixture.range(all().countOnly()).count());
    }

    private String attachedKeys(long lease) {
        return fixture.state.leases().keys(lease).stream()
                .map(Requests::text)
                .collect(Collectors.joining(" "));
    }

    private static Command.Put putWithLease(String key, long lease) {
        return new Command.Put(bytes(key), bytes("v"), lease);
    }

    private static Command.LeaseCheckpoint checkpoint(long id, long remainingTtl) {
        return new Command.LeaseCheckpoint(
                List.of(
                        LeaseCheckpoint.newBuilder()
                                .setID(id)
                                .setRemainingTTL(remainingTtl)
                                .build()));
    }
}
