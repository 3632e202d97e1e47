package io.quorate.api.client;

import com.google.protobuf.ByteString;

import io.quorate.api.client.call.StreamOpener;
import io.quorate.api.client.lock.QueueKeys;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.client.watch.WatchMessages;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.election.LeaderResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.api.proto.mvcc.KeyValue;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.SequencedMap;

/**
 * The successive leaders of an election, from a watch of its keys. The Observe RPC cannot be
 * resumed, and etcd ends it without an error when its auth token expires.
 */
final class LeaderStream implements ResponseStream<LeaderResponse> {
    private final RpcClient rpc;
    private final ByteString prefix;

    /** Oldest first. */
    private final SequencedMap<ByteString, KeyValue> candidates = new LinkedHashMap<>();

    /** At most one response for each event of one watch response. */
    private final Queue<LeaderResponse> pending = new ArrayDeque<>();

    private @Nullable KeyValue reported;
    private volatile Watch watch;
    private volatile boolean closed;

    LeaderStream(RpcClient rpc, ByteString name) {
        this.rpc = rpc;
        this.prefix = QueueKeys.prefixOf(name);
        this.watch = load();
    }

    private Watch load() {
        var scan = new Scan(rpc, prefix);
        candidates.clear();
        scan.stream()
                .sorted(Comparator.comparingLong(KeyValue::getCreateRevision))
                .forEach(kv -> candidates.put(kv.getKey(), kv));
        reportLeader(scan.header());
        return new Watch(
                rpc,
                WatchMessages.prefixRequest(prefix, scan.revision() + 1),
                RetryPolicy.PERSISTENT,
                scan.history());
    }

    private void reportLeader(ResponseHeader header) {
        if (candidates.isEmpty() || candidates.firstEntry().getValue().equals(reported)) return;
        reported = candidates.firstEntry().getValue();
        pending.add(LeaderResponse.newBuilder().setHeader(header).setKv(reported).build());
    }

    @Override
    public Optional<LeaderResponse> next() {
        while (pending.isEmpty()) {
            try {
                apply(
                        watch.next()
                                .orElseThrow(
                                        () -> new RequestFailedException(StreamOpener.CLOSED)));
            } catch (CompactedException e) {
                watch = load();
                if (closed) watch.close();
            }
        }
        return Optional.of(pending.remove());
    }

    private void apply(WatchResponse response) {
        List<Event> events = response.getEventsList();
        for (int i = 0; i < events.size(); i++) {
            KeyValue kv = events.get(i).getKv();
            if (events.get(i).getType() == Event.EventType.PUT) candidates.put(kv.getKey(), kv);
            else candidates.remove(kv.getKey());
            // A candidate that is deleted together with the leader has never led.
            boolean endsRevision =
                    i + 1 == events.size()
                            || events.get(i + 1).getKv().getModRevision() != kv.getModRevision();
            if (endsRevision) reportLeader(response.getHeader());
        }
    }

    @Override
    public void close() {
        closed = true;
        watch.close();
    }
}
