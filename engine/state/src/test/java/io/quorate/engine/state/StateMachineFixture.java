package io.quorate.engine.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.compat.EtcdApplySettings;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StateStore.Durability;

import java.util.List;
import java.util.stream.Collectors;

/**
 * A state machine in native mode on a fake store. The fixture assigns log positions automatically.
 */
public final class StateMachineFixture implements AutoCloseable {
    public FakeStateStore store = new FakeStateStore();
    public StateWriter state = openNative(store);
    private long lastLogIndex;

    private static StateWriter openNative(FakeStateStore store) {
        StateWriter writer = StateWriter.open(store);
        if (writer.meta(ClusterProtocol.META_KEY) == null) {
            writer.state.setProtocol(
                    new ClusterProtocol(ClusterProtocol.NATIVE, 0, 0, EtcdApplySettings.DEFAULT));
        }
        return writer;
    }

    public Result apply(Command command) {
        return state.apply(command, nextPosition());
    }

    public LogPosition nextPosition() {
        return new LogPosition(++lastLogIndex, 1);
    }

    public Result.Put put(String key, String value) {
        return (Result.Put) apply(Requests.put(key, value));
    }

    public Result.DeleteRange delete(String key) {
        return (Result.DeleteRange) apply(Requests.delete(key));
    }

    public Result.Txn txn(Command.Txn txn) {
        RequestValidator.check(txn, RequestValidator.MAX_TXN_OPS);
        return (Result.Txn) apply(txn);
    }

    public void compact(long revision) {
        apply(Requests.compact(revision));
    }

    public RangeResult range(Requests.QueryBuilder query) {
        return state.kv().range(query.build());
    }

    public String keys(Requests.QueryBuilder query) {
        return range(query).kvs().stream()
                .map(kv -> Requests.text(kv.key()))
                .collect(Collectors.joining(" "));
    }

    /** Returns all keys at a revision as space-separated {@code key=value} pairs. */
    public String content(long revision) {
        return range(Requests.all().atRevision(revision)).kvs().stream()
                .map(kv -> Requests.text(kv.key()) + "=" + Requests.text(kv.value()))
                .collect(Collectors.joining(" "));
    }

    public void commit() {
        state.commit(Durability.SYNC).join();
    }

    /**
     * Runs the pending compaction to completion in small steps, with a commit after each. Does not
     * wait for readers.
     */
    public void finishCompaction() {
        while (state.kv().isCompactionPending()) {
            if (state.isCompactionBlocked()) state.revokeBlockingPins(/* idleOnly= */ false);
            state.compactStep(3);
            commit();
        }
    }

    public void restart() {
        commit();
        reopen();
    }

    public void crash() {
        store = store.crash();
        reopen();
    }

    private void reopen() {
        state.close();
        state = openNative(store);
        lastLogIndex = store.applied().index();
    }

    public void assertRejected(EtcdError error, Command command) {
        long revision = state.revision();
        List<String> stateBefore =
                List.of(content(0), String.valueOf(state.kv().compactRevision()));
        LogPosition position = nextPosition();
        EtcdException exception =
                assertThrows(EtcdException.class, () -> state.apply(command, position));
        assertEquals(error, exception.error());
        assertEquals(position, state.applied());
        assertEquals(revision, state.revision());
        assertEquals(
                stateBefore, List.of(content(0), String.valueOf(state.kv().compactRevision())));
    }

    public void assertRejected(EtcdError error, Requests.QueryBuilder query) {
        EtcdException exception = assertThrows(EtcdException.class, () -> range(query));
        assertEquals(error, exception.error());
    }

    @Override
    public void close() {
        assertEquals(0, store.openViews(), "a view was left open");
        state.checkInvariants();
        state.close();
    }
}
