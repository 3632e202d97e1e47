package io.quorate.engine.datadir;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.api.proto.datadir.ConfChange;
import io.quorate.api.proto.datadir.Entry;
import io.quorate.api.proto.datadir.LoggedRequest;
import io.quorate.api.proto.datadir.V2Request;
import io.quorate.engine.tree.Tree;
import io.quorate.engine.tree.TreeCommand;
import io.quorate.engine.tree.TreeRows;
import io.quorate.spi.storage.StorageException;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Does to a tree what the entries of etcd's log did to its v2 store. */
final class TreeReplay {
    private static final Set<String> METHODS = Set.of("PUT", "POST", "DELETE", "QGET", "SYNC");

    /** Where etcd keeps its members and the version of the cluster. */
    private static final String CLUSTER = "/0/";

    private final Tree tree;
    private final EtcdMembers members;
    private final long inStore;
    private final List<byte[]> others = new ArrayList<>();
    private long last;

    /**
     * @param inStore index up to which the store of the v3 API has what the log tells of it
     */
    TreeReplay(Tree tree, EtcdMembers members, long inStore) {
        this.tree = tree;
        this.members = members;
        this.inStore = inStore;
    }

    /** Index of the last entry; 0 without any. */
    long last() {
        return last;
    }

    /** Requests of the v3 API that its store does not have yet. */
    List<byte[]> others() {
        return others;
    }

    void apply(Entry entry) {
        last = entry.getIndex();
        try {
            switch (entry.getKind()) {
                case NORMAL -> applyNormal(entry.getData());
                case CONF_CHANGE -> count(members.change(ConfChange.parseFrom(entry.getData())));
                case CONF_CHANGE_V2, UNRECOGNIZED ->
                        throw new InvalidProtocolBufferException("an entry of an unknown kind");
            }
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            throw new StorageException.Corruption(
                    "entry %d of the log is none that etcd 2.3 to 3.4 reads: %s"
                            .formatted(entry.getIndex(), e.getMessage()),
                    e);
        }
    }

    private void applyNormal(ByteString data) throws InvalidProtocolBufferException {
        if (data.isEmpty()) {
            // A leader begins its term with one.
            return;
        }
        V2Request request = V2Request.parseFrom(data);
        if (!METHODS.contains(request.getMethod().toStringUtf8())) {
            LoggedRequest logged = LoggedRequest.parseFrom(data);
            if (!logged.getClusterVersionSet().isEmpty()
                    || !logged.getClusterMemberAttrSet().isEmpty()) {
                throw new StorageException.Foreign(
                        "the log was written by etcd 3.5 or newer; restore what its \"etcdctl"
                                + " snapshot save\" wrote, or its member/snap/db with"
                                + " --skip-hash-check");
            }
            if (!logged.hasV2()) {
                boolean changes = logged.getRange().isEmpty() && logged.getAuthenticate().isEmpty();
                if (changes && last > inStore) {
                    others.add(data.toByteArray());
                }
                return;
            }
            request = logged.getV2();
        }
        String path = request.getPath().toStringUtf8();
        if (path.startsWith(CLUSTER)) {
            count(members.write(path, request.getValue().toStringUtf8()) ? 1 : 0);
        } else {
            apply(request);
        }
    }

    private void count(int changes) {
        for (int i = 0; i < changes; i++) {
            tree.countClusterChange(TreeRows.NOWHERE);
        }
    }

    private void apply(V2Request request) {
        switch (request.getMethod().toStringUtf8()) {
            case "PUT" -> tree.apply(put(request), TreeRows.NOWHERE);
            case "POST" -> tree.apply(createInOrder(request), TreeRows.NOWHERE);
            case "DELETE" -> tree.apply(delete(request), TreeRows.NOWHERE);
            case "SYNC" -> tree.apply(new TreeCommand.Expire(request.getTime()), TreeRows.NOWHERE);
            default -> {
                // A read that went through the log.
            }
        }
    }

    private static TreeCommand put(V2Request request) {
        return TreeCommand.put(
                request.getPath().toStringUtf8(),
                request.getValue().toStringUtf8(),
                request.getDir(),
                request.hasPrevExist() ? Optional.of(request.getPrevExist()) : Optional.empty(),
                expected(request),
                request.getExpiration(),
                request.getRefresh(),
                0);
    }

    private static TreeCommand createInOrder(V2Request request) {
        return new TreeCommand.Create(
                request.getPath().toStringUtf8(),
                request.getValue().toStringUtf8(),
                request.getDir(),
                true,
                request.getExpiration(),
                0);
    }

    private static TreeCommand delete(V2Request request) {
        return TreeCommand.delete(
                request.getPath().toStringUtf8(),
                request.getDir(),
                request.getRecursive(),
                expected(request),
                0);
    }

    private static TreeCommand.Expected expected(V2Request request) {
        return new TreeCommand.Expected(
                request.getPrevValue().toStringUtf8(), request.getPrevIndex());
    }
}
