package io.quorate.engine.node.maintenance;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.peer.PeerClient;
import io.quorate.engine.node.peer.UnsupportedRequestException;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.v2store.V2StoreHash;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;

/** Fetches the hashes of the other members, one at a time. All methods block. Thread-safe. */
public final class PeerHashClient implements PeerHashes {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private final long memberId;
    private final Supplier<List<Member>> members;
    private final PeerClient client;

    /**
     * Creates a client.
     *
     * @param memberId the ID of this member, which is not queried
     * @param members supplies the current members
     */
    public PeerHashClient(long memberId, Supplier<List<Member>> members, PeerClient client) {
        this.memberId = memberId;
        this.members = members;
        this.client = client;
    }

    @Override
    public List<PeerHash> fetch(long revision) {
        List<PeerHash> responses = new ArrayList<>();
        for (Member member : peers()) {
            try {
                responses.add(
                        new Available(member.id(), await(member, client.hashKv(member, revision))));
            } catch (IOException e) {
                responses.add(new Unavailable(member.id(), String.valueOf(e.getMessage())));
            }
        }
        return responses;
    }

    /** Fetches the v2 store hashes; implements {@link V2StoreChecker.PeerV2Hashes}. */
    public Map<Long, V2StoreHash> fetchV2Hashes(long index) {
        Map<Long, V2StoreHash> responses = new TreeMap<>();
        for (Member member : peers()) {
            try {
                responses.put(member.id(), await(member, client.hashV2(member, index)));
            } catch (IOException e) {
                // Skip this member; it is compared in a later check.
            }
        }
        return responses;
    }

    private List<Member> peers() {
        return members.get().stream().filter(member -> member.id() != memberId).toList();
    }

    private <T> T await(Member member, CompletableFuture<T> request) throws IOException {
        try {
            return request.get();
        } catch (InterruptedException e) {
            request.cancel(true);
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("this member is stopping");
        } catch (ExecutionException e) {
            String error = String.valueOf(request.exceptionNow().getMessage());
            // etcd has no hash of the v2 store, which deserves no warning.
            if (!(e.getCause() instanceof UnsupportedRequestException)) {
                LOG.log(
                        WARNING,
                        "failed hash kv request",
                        LogFields.of(
                                "local-member-id",
                                Long.toHexString(memberId),
                                "remote-peer-endpoint",
                                String.join(",", member.peerUrls()),
                                "error",
                                error));
            }
            throw new IOException(error, e);
        }
    }
}
