package io.quorate.discovery.token;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.CompactedException;
import io.quorate.api.client.Watch;
import io.quorate.api.client.WatchCanceledException;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.internal.Clients;
import io.quorate.api.client.rpc.ClientPolicy;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeRequest.SortOrder;
import io.quorate.api.proto.RangeRequest.SortTarget;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.mvcc.KeyValue;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/** A registry stored as keys in an existing cluster (etcd's v3 discovery protocol). */
final class V3DiscoveryRegistry implements DiscoveryRegistry {
    /** Errors that a retry cannot resolve. */
    private static final Set<Status.Code> NON_RETRYABLE_CODES =
            Set.of(
                    Status.Code.INVALID_ARGUMENT,
                    Status.Code.PERMISSION_DENIED,
                    Status.Code.UNAUTHENTICATED,
                    Status.Code.UNIMPLEMENTED);

    private final Client client;
    private final String sizeKey;
    private final String membersPrefix;

    V3DiscoveryRegistry(ClientConfig config, String token) {
        this.client = Clients.over(new RpcClient(config, ClientPolicy.TOOL));
        this.sizeKey = "/_etcd/registry/" + token + "/_config/size";
        this.membersPrefix = "/_etcd/registry/" + token + "/members/";
    }

    @Override
    public State read() throws UnavailableException, InterruptedException {
        return callAndTranslateErrors(() -> {
            Optional<String> clusterSize =
                    client.kv()
                            .get(sizeKey)
                            .map(keyValue -> keyValue.getValue().toStringUtf8().strip());
            RangeResponse response =
                    client.kv()
                            .range(
                                    RangeRequest.newBuilder()
                                            .setKey(ByteString.copyFromUtf8(membersPrefix))
                                            .setRangeEnd(membersPrefixEnd())
                                            .setSortTarget(SortTarget.CREATE)
                                            .setSortOrder(SortOrder.ASCEND)
                                            .build());
            List<Entry> entries = response.getKvsList().stream().map(this::toEntry).toList();
            return new State(clusterSize, entries, response.getHeader().getRevision());
        });
    }

    private Entry toEntry(KeyValue keyValue) {
        return new Entry(
                keyValue.getKey().toStringUtf8().substring(membersPrefix.length()),
                keyValue.getValue().toStringUtf8().strip());
    }

    /**
     * Returns the range end of the members prefix: its trailing slash is incremented to {@code 0}.
     */
    private ByteString membersPrefixEnd() {
        return ByteString.copyFromUtf8(
                membersPrefix.substring(0, membersPrefix.length() - 1) + "0");
    }

    @Override
    public void register(Entry member) throws UnavailableException, InterruptedException {
        callAndTranslateErrors(() -> client.kv().put(membersPrefix + member.id(), member.value()));
    }

    @Override
    public void awaitChange(long revision) throws UnavailableException, InterruptedException {
        WatchCreateRequest request =
                WatchCreateRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(membersPrefix))
                        .setRangeEnd(membersPrefixEnd())
                        .setStartRevision(revision + 1)
                        .build();
        callAndTranslateErrors(() -> {
            try (Watch watch = client.watch(request)) {
                return watch.next();
            } catch (CompactedException | WatchCanceledException e) {
                // Most likely the revision was compacted after a change, so the caller must read
                // again.
                return Optional.empty();
            }
        });
    }

    private interface Operation<T> {
        T run();
    }

    private <T> T callAndTranslateErrors(Operation<T> operation)
            throws UnavailableException, InterruptedException {
        try {
            return operation.run();
        } catch (StatusRuntimeException e) {
            if (Thread.interrupted()) throw new InterruptedException();
            String description = String.valueOf(e.getStatus().getDescription());
            if (NON_RETRYABLE_CODES.contains(e.getStatus().getCode())) {
                throw DiscoverySession.joinFailure(
                        description, "check --discovery-user, its password and its permissions");
            }
            throw new UnavailableException(description, e);
        }
    }

    @Override
    public String commandToSetSize() {
        return "etcdctl put " + sizeKey + " 3";
    }

    @Override
    public void close() {
        client.close();
    }
}
