package io.quorate.api.client.lock;

import static io.quorate.api.client.rpc.ClientPolicy.Rule.GUARDS_LOCKS;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.quorate.api.client.lease.LeaseSession;
import io.quorate.api.client.lease.Sessions;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The locks of one client, and what they share. Thread-safe. */
public final class Locks {
    final RpcClient rpc;
    final LockTable table;
    final Sessions sessions;
    final LockEvents events;

    /** Executes a transaction of the application. */
    final Function<TxnRequest, TxnResponse> committer;

    /** Null until the first lock, because the default owner needs a lookup. */
    private volatile @Nullable OwnerLabel ownerLabel;

    public Locks(
            RpcClient rpc,
            LockTable table,
            Sessions sessions,
            LockEvents events,
            Function<TxnRequest, TxnResponse> committer) {
        this.rpc = rpc;
        this.table = table;
        this.sessions = sessions;
        this.events = events;
        this.committer = committer;
    }

    /** Returns the name of a lock or an election, or throws if it is empty. */
    public static String checkName(String name) {
        if (requireNonNull(name, "name").isEmpty()) {
            throw new IllegalArgumentException("the name must not be empty");
        }
        return name;
    }

    /** Prepares a wait on the shared session, which is replaced when it is lost. */
    public LockAttempt attempt(String name) {
        return new LockAttempt(this, null, name);
    }

    /** Prepares a wait that ends with the given session. */
    public LockAttempt attempt(String name, LeaseSession session) {
        return new LockAttempt(this, session, name);
    }

    /**
     * Returns the value for the key of a lock that is requested now. Like etcd's, the tools write
     * none.
     */
    ByteString ownerLabel() {
        if (!rpc.follows(GUARDS_LOCKS)) return ByteString.EMPTY;
        OwnerLabel label = ownerLabel;
        if (label == null) {
            label = new OwnerLabel(rpc.config().owner());
            ownerLabel = label;
        }
        return label.now();
    }

    /** See {@link LockTable#close}. */
    public CompletableFuture<Void> close() {
        return table.close();
    }
}
