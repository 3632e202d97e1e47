package io.quorate.engine.formats.datadir;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.api.proto.datadir.ConfChange;
import io.quorate.api.proto.datadir.Entry;
import io.quorate.api.proto.datadir.LoggedRequest;
import io.quorate.api.proto.datadir.V2Request;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2RecordSink;
import io.quorate.engine.v2store.V2Store;
import io.quorate.spi.storage.StorageException;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Replays the entries of etcd's WAL on a v2 store. */
final class V2Replayer {
    private static final Set<String> V2_METHODS = Set.of("PUT", "POST", "DELETE", "QGET", "SYNC");

    /** The path under which etcd stores its members and the cluster version. */
    private static final String CLUSTER_PREFIX = "/0/";

    private final V2Store store;
    private final V2Membership membership;
    private final long consistentIndex;
    private final List<byte[]> unappliedV3Requests = new ArrayList<>();
    private long lastIndex;

    /**
     * @param consistentIndex the last log index that the v3 backend reflects
     */
    V2Replayer(V2Store store, V2Membership membership, long consistentIndex) {
        this.store = store;
        this.membership = membership;
        this.consistentIndex = consistentIndex;
    }

    /** Returns the index of the last entry, or 0 if there was none. */
    long lastIndex() {
        return lastIndex;
    }

    /** Returns the v3 requests that the backend does not reflect yet. */
    List<byte[]> unappliedV3Requests() {
        return unappliedV3Requests;
    }

    void apply(Entry entry) {
        lastIndex = entry.getIndex();
        try {
            switch (entry.getKind()) {
                case NORMAL -> applyNormal(entry.getData());
                case CONF_CHANGE ->
                        consumeIndexes(
                                membership.applyConfChange(ConfChange.parseFrom(entry.getData())));
                case CONF_CHANGE_V2, UNRECOGNIZED ->
                        throw new InvalidProtocolBufferException("unknown entry type");
            }
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            throw new StorageException.CorruptionException(
                    "cannot decode WAL entry %d as an entry of etcd 2.3 to 3.4: %s"
                            .formatted(entry.getIndex(), e.getMessage()),
                    e);
        }
    }

    private void applyNormal(ByteString data) throws InvalidProtocolBufferException {
        if (data.isEmpty()) {
            // The no-op entry with which a leader starts its term.
            return;
        }
        V2Request request = V2Request.parseFrom(data);
        if (!V2_METHODS.contains(request.getMethod().toStringUtf8())) {
            LoggedRequest loggedRequest = LoggedRequest.parseFrom(data);
            if (!loggedRequest.getClusterVersionSet().isEmpty()
                    || !loggedRequest.getClusterMemberAttrSet().isEmpty()) {
                throw new StorageException.IncompatibleFormatException(
                        "the log was written by etcd 3.5 or newer; start this release's etcd"
                                + " on the directory, which converts it in place, or restore a"
                                + " snapshot from \"etcdctl snapshot save\"");
            }
            if (!loggedRequest.hasV2()) {
                boolean mutates =
                        loggedRequest.getRange().isEmpty()
                                && loggedRequest.getAuthenticate().isEmpty();
                if (mutates && lastIndex > consistentIndex) {
                    unappliedV3Requests.add(data.toByteArray());
                }
                return;
            }
            request = loggedRequest.getV2();
        }
        String path = request.getPath().toStringUtf8();
        if (path.startsWith(CLUSTER_PREFIX)) {
            consumeIndexes(membership.applyWrite(path, request.getValue().toStringUtf8()) ? 1 : 0);
        } else {
            apply(request);
        }
    }

    private void consumeIndexes(int count) {
        for (int i = 0; i < count; i++) {
            store.recordClusterChange(V2RecordSink.DISCARD);
        }
    }

    private void apply(V2Request request) {
        switch (request.getMethod().toStringUtf8()) {
            case "PUT" -> store.apply(toPutCommand(request), V2RecordSink.DISCARD);
            case "POST" -> store.apply(toCreateInOrderCommand(request), V2RecordSink.DISCARD);
            case "DELETE" -> store.apply(toDeleteCommand(request), V2RecordSink.DISCARD);
            case "SYNC" ->
                    store.apply(new V2Command.Expire(request.getTime()), V2RecordSink.DISCARD);
            default -> {
                // QGET, a quorum read, changes nothing.
            }
        }
    }

    private static V2Command toPutCommand(V2Request request) {
        return V2Command.put(
                request.getPath().toStringUtf8(),
                request.getValue().toStringUtf8(),
                request.getDir(),
                request.hasPrevExist() ? Optional.of(request.getPrevExist()) : Optional.empty(),
                toPrecondition(request),
                request.getExpiration(),
                request.getRefresh(),
                0);
    }

    private static V2Command toCreateInOrderCommand(V2Request request) {
        return new V2Command.Create(
                request.getPath().toStringUtf8(),
                request.getValue().toStringUtf8(),
                request.getDir(),
                true,
                request.getExpiration(),
                0);
    }

    private static V2Command toDeleteCommand(V2Request request) {
        return V2Command.delete(
                request.getPath().toStringUtf8(),
                request.getDir(),
                request.getRecursive(),
                toPrecondition(request),
                0);
    }

    private static V2Command.Precondition toPrecondition(V2Request request) {
        return new V2Command.Precondition(
                request.getPrevValue().toStringUtf8(), request.getPrevIndex());
    }
}
