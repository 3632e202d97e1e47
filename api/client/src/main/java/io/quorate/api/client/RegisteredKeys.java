package io.quorate.api.client;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Gives the lease of a {@link Registration} to the client's own puts of its key. Without a lease,
 * the key would stay for good if the process crashed next. Thread-safe.
 */
final class RegisteredKeys {
    private final Map<ByteString, Session> sessionsByKey = new ConcurrentHashMap<>();

    void add(ByteString key, Session session) {
        sessionsByKey.put(key, session);
    }

    void remove(ByteString key, Session session) {
        sessionsByKey.remove(key, session);
    }

    PutRequest attach(PutRequest put) {
        if (sessionsByKey.isEmpty() || put.getLease() != 0 || put.getIgnoreLease()) return put;
        Session session = sessionsByKey.get(put.getKey());
        return session == null || !session.isAlive()
                ? put
                : put.toBuilder().setLease(session.leaseId()).build();
    }

    TxnRequest attach(TxnRequest txn) {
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
