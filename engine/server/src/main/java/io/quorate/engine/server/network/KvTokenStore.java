package io.quorate.engine.server.network;

import io.quorate.api.proto.Compare;
import io.quorate.api.proto.Compare.CompareResult;
import io.quorate.api.proto.Compare.CompareTarget;
import io.quorate.engine.node.Kv;
import io.quorate.engine.node.Leases;
import io.quorate.engine.service.discovery.TokenStore;
import io.quorate.engine.service.pipeline.Pipeline;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.engine.state.watch.WatchMessage;
import io.quorate.engine.state.watch.WatchQuery;
import io.quorate.engine.state.watch.WatchStream;
import io.quorate.engine.state.watch.Watches;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Stores the tokens of the discovery registry as keys in this member's cluster. It uses the key
 * layout of etcd's v3 discovery, so a token works with both discovery protocols. All keys of a
 * token share one lease and expire with it.
 */
final class KvTokenStore implements TokenStore {
    private static final String SIZE_KEY = "_config/size";
    private static final String MEMBERS_PREFIX = "members/";
    private static final byte[] EMPTY = {};

    private final Kv kv;
    private final Leases leases;
    private final Watches watches;
    private final Pipeline pipeline;

    KvTokenStore(Kv kv, Leases leases, Watches watches, Pipeline pipeline) {
        this.kv = kv;
        this.leases = leases;
        this.watches = watches;
        this.pipeline = pipeline;
    }

    private static byte[] key(String token, String name) {
        return ("/_etcd/registry/" + token + "/" + name).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public void create(String token, int size, Duration ttl) {
        Result leaseGrant = propose(leases.newGrant(0, ttl.toSeconds()));
        put(
                key(token, SIZE_KEY),
                String.valueOf(size),
                ((Result.LeaseGrant) leaseGrant).id(),
                true);
    }

    @Override
    public TokenState read(String token) {
        awaitReadIndex();
        byte[] prefix = key(token, "");
        var result = kv.reader().range(RangeQuery.range(prefix, KeySpan.prefixEnd(prefix)));
        Optional<Entry> sizeEntry =
                result.kvs().stream()
                        .map(stored -> toEntry(stored, prefix.length))
                        .filter(entry -> entry.id().equals(SIZE_KEY))
                        .findFirst();
        List<Entry> members =
                result.kvs().stream()
                        .map(stored -> toEntry(stored, prefix.length))
                        .filter(entry -> entry.id().startsWith(MEMBERS_PREFIX))
                        .map(entry ->
                                new Entry(
                                        entry.id().substring(MEMBERS_PREFIX.length()),
                                        entry.value(),
                                        entry.createRevision(),
                                        entry.modRevision()))
                        .sorted(Comparator.comparingLong(Entry::createRevision))
                        .toList();
        return new TokenState(sizeEntry, members, result.revision());
    }

    private static Entry toEntry(KeyValue kv, int prefixLength) {
        String name = new String(kv.key(), StandardCharsets.UTF_8).substring(prefixLength);
        String value = new String(kv.value(), StandardCharsets.UTF_8);
        return new Entry(name, value, kv.createRevision(), kv.modRevision());
    }

    @Override
    public boolean put(String token, String id, String value, boolean mustNotExist) {
        List<KeyValue> size = kv.reader().range(RangeQuery.single(key(token, SIZE_KEY))).kvs();
        long lease = size.isEmpty() ? 0 : size.getFirst().lease();
        return put(key(token, MEMBERS_PREFIX + id), value, lease, mustNotExist);
    }

    private boolean put(byte[] key, String value, long lease, boolean mustNotExist) {
        byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
        Command.Put put = new Command.Put(key, bytes, lease);
        Compare keyIsAbsent =
                Compare.newBuilder()
                        .setKey(ZeroCopyBytes.of(key))
                        .setTarget(CompareTarget.CREATE)
                        .setResult(CompareResult.EQUAL)
                        .setCreateRevision(0)
                        .build();
        Result result =
                propose(
                        new Command.Txn(
                                mustNotExist ? List.of(keyIsAbsent) : List.of(),
                                List.of(put),
                                List.of()));
        return ((Result.Txn) result).succeeded();
    }

    @Override
    public void delete(String token, String id) {
        propose(new Command.DeleteRange(key(token, MEMBERS_PREFIX + id), EMPTY));
    }

    @Override
    public void awaitChange(String token, long revision, Duration timeout) {
        byte[] prefix = key(token, MEMBERS_PREFIX);
        Semaphore signals = new Semaphore(0);
        long deadline = System.nanoTime() + timeout.toNanos();
        try (WatchStream stream = watches.open(signals::release)) {
            stream.create(0, WatchQuery.range(prefix, KeySpan.prefixEnd(prefix), revision));
            do {
                for (WatchMessage message = stream.next();
                        message != null;
                        message = stream.next()) {
                    // After a rejection, wait for the timeout, or the client would poll at once.
                    if (!(message instanceof WatchMessage.Created
                            || message instanceof WatchMessage.Rejected)) {
                        return;
                    }
                }
            } while (signals.tryAcquire(deadline - System.nanoTime(), TimeUnit.NANOSECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Proposes as root, because the registry's keys belong to the server. Admission plugins see an
     * anonymous user, because the clients of the registry are anonymous.
     */
    private Result propose(Command command) {
        try (RequestContext context = pipeline.beginInternal()) {
            return context.propose(command, context.authState().root());
        } catch (EtcdException e) {
            throw new UnavailableException(e.getMessage(), e);
        }
    }

    private void awaitReadIndex() {
        try (RequestContext context = pipeline.beginInternal()) {
            context.awaitReadIndex();
        } catch (EtcdException e) {
            throw new UnavailableException(e.getMessage(), e);
        }
    }
}
