package io.quorate.api.client.lock;

import static io.quorate.api.client.rpc.ClientPolicy.Rule.GUARDS_LOCKS;

import com.google.protobuf.ByteString;

import io.quorate.api.client.watch.KeyMonitor;
import io.quorate.api.proto.mvcc.KeyValue;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Polls the own key of a {@link LockQueue}, and one key ahead of it. Unlike the {@link QueueWatch},
 * this guarantees that a change is noticed. Guarded by the queue's {@link Transitions}.
 */
final class QueueChecks {
    private final LockTable table;
    private final Transitions transitions;
    private KeyMonitor.@Nullable Check ownKey;
    private KeyMonitor.@Nullable Check predecessor;
    private ByteString predecessorName = ByteString.EMPTY;

    QueueChecks(LockTable table, Transitions transitions) {
        this.table = table;
        this.transitions = transitions;
    }

    /** Reports the next change of the key as an event, or that the user may not read it. */
    void checkOwnKey(LockKey own, BiConsumer<Optional<KeyValue>, @Nullable Throwable> onChange) {
        if (!table.rpc().follows(GUARDS_LOCKS)) return;
        if (ownKey != null) ownKey.cancel();
        ownKey = table.monitor().newCheck(own.name, own.modRevision);
        transitions.whenDone(ownKey::start, onChange);
    }

    /** Reports the next change of one key of a page as an event. The page must not be empty. */
    void checkPredecessor(Predecessors page, Runnable onChange) {
        if (predecessor != null && page.contains(predecessorName)) return;
        stopPredecessorCheck();
        KeyValue newest = page.newest().orElseThrow();
        KeyMonitor.Check check = table.monitor().newCheck(newest.getKey(), newest.getModRevision());
        predecessor = check;
        predecessorName = newest.getKey();
        transitions.whenDone(
                check::start,
                (found, denied) -> {
                    if (predecessor == check) onChange.run();
                });
    }

    void stopPredecessorCheck() {
        if (predecessor != null) predecessor.cancel();
        predecessor = null;
    }

    void stop() {
        stopPredecessorCheck();
        if (ownKey != null) ownKey.cancel();
        ownKey = null;
    }
}
