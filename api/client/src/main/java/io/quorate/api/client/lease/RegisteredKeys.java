package io.quorate.api.client.lease;

import com.google.protobuf.ByteString;

import io.quorate.api.client.Registration;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Gives the lease of a {@link Registration} to the client's own puts of its key. Without a lease,
 * the key would stay for good if the process crashed next. Thread-safe.
 */
public final class RegisteredKeys {
    private final Map<ByteString, LeaseSession> sessionsByKey = new ConcurrentHashMap<>();

    void add(ByteString key, LeaseSession session) {
        sessionsByKey.put(key, session);
    }

    void remove(ByteString key, LeaseSession session) {
        sessionsByKey.remove(key, session);
    }

    public PutRequest attach(PutRequest put) {
        if (sessionsByKey.isEmpty() || put.getLease() != 0 || put.getIgnoreLease()) return put;
        LeaseSession session = sessionsByKey.get(put.getKey());
        return session == null || !session.isAlive()
                ? put
                : put.toBuilder().setLease(session.id()).build();
    }

    public TxnRequest attach(TxnRequest txn) {
        if (sessionsByKey.isEmpty()) return txn;
        return txn.toBuilder()
                .clearSuccess()
                .addAllSuccess(txn.getSuccessList().stream().map(this::attach).toList())
                .clearFailure()
                .addAllFailure(txn.getFailureList().stream().map(this::attach).toList())
                .build();
    }

    private RequestOp attach(RequestOp op) {
        if (op.hasRequestPut()) {
            return op.toBuilder().setRequestPut(attach(op.getRequestPut())).build();
        }
        if (op.hasRequestTxn()) {
            return op.toBuilder().setRequestTxn(attach(op.getRequestTxn())).build();
        }
        return op;
    }
}
