package io.quorate.spi.service.tck;

import io.quorate.spi.service.KeyValue;
import io.quorate.spi.service.Page;
import io.quorate.spi.service.ServiceSet;
import io.quorate.spi.service.Store;
import io.quorate.spi.service.StoreException;
import io.quorate.spi.service.Watch;
import io.quorate.spi.service.WatchEvent;
import io.quorate.spi.service.WatchListener;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Keys, leases and watches in memory, for unit tests of a service. Leases expire only when {@link
 * #expireLeases} is called, and watch listeners run on the writing thread. Thread-safe.
 */
public final class InMemoryCluster {
    private final NavigableMap<String, KeyValue> keys =
            new TreeMap<>(
                    Comparator.comparing(
                            (String key) -> key.getBytes(StandardCharsets.UTF_8),
                            Arrays::compareUnsigned));
    private final Map<Long, Long> ttlByLease = new HashMap<>();
    private final List<WatchEvent> history = new ArrayList<>();
    private final List<Watcher> watchers = new CopyOnWriteArrayList<>();
    private long revision = 1;
    private long lastLease;

    /** Creates an empty cluster. */
    public InMemoryCluster() {}

    /** Starts a call by a user who has all permissions. */
    public Call newCall(String user) {
        return new Call(user, true);
    }

    /** Starts a call by a user who has no permissions. */
    public Call newDeniedCall(String user) {
        return new Call(user, false);
    }

    /** Expires all leases, which deletes their keys. */
    public synchronized void expireLeases() {
        List.copyOf(ttlByLease.keySet()).forEach(this::revoke);
    }

    private boolean revoke(long lease) {
        if (ttlByLease.remove(lease) == null) return false;
        List.copyOf(keys.values()).stream()
                .filter(entry -> entry.lease() == lease)
                .forEach(entry -> remove(entry.key()));
        return true;
    }

    private boolean remove(String key) {
        if (keys.remove(key) == null) return false;
        publish(new WatchEvent(true, new KeyValue(key, new byte[0], ++revision, Store.NO_LEASE)));
        return true;
    }

    private void publish(WatchEvent event) {
        history.add(event);
        watchers.forEach(watcher -> watcher.offer(event));
    }

    private record Watcher(Call call, String prefix, long startRevision, WatchListener listener) {
        void offer(WatchEvent event) {
            if (event.entry().key().startsWith(prefix)
                    && event.entry().modRevision() >= startRevision) {
                listener.onEvents(List.of(event));
            }
        }
    }

    /** The store of one call. Closing it ends the call, as the server does after the response. */
    public final class Call implements Store, AutoCloseable {
        private final String user;
        private final boolean permitted;
        private final AtomicInteger operations = new AtomicInteger();
        private volatile boolean closed;

        private Call(String user, boolean permitted) {
            this.user = user;
            this.permitted = permitted;
        }

        /**
         * Creates a service or resource for this call, by constructor injection.
         *
         * @throws AssertionError if the server could not create it
         */
        public <T> T create(ServiceSet services, Class<T> type) {
            return Injector.create(type, this, services.dependencies());
        }

        /** Returns the number of operations that have been attempted. */
        public int operationCount() {
            return operations.get();
        }

        private <T> T run(Supplier<T> operation) {
            operations.incrementAndGet();
            if (closed) {
                throw new StoreException(StoreException.Code.CANCELLED, "the call has ended");
            }
            if (!permitted) {
                throw new StoreException(
                        StoreException.Code.PERMISSION_DENIED, "etcdserver: permission denied");
            }
            synchronized (InMemoryCluster.this) {
                return operation.get();
            }
        }

        @Override
        public String user() {
            return user;
        }

        @Override
        public Optional<KeyValue> get(String key) {
            return run(() -> Optional.ofNullable(keys.get(key)));
        }

        @Override
        public Page list(String prefix, String after, int limit) {
            if (limit < 1 || limit > MAX_PAGE_KEYS) {
                throw new IllegalArgumentException("limit must be 1 to " + MAX_PAGE_KEYS);
            }
            if (!after.isEmpty() && !after.startsWith(prefix)) {
                throw new IllegalArgumentException("after must start with the prefix");
            }
            return run(() -> {
                List<KeyValue> matches =
                        keys.tailMap(after, false).values().stream()
                                .filter(entry -> entry.key().startsWith(prefix))
                                .toList();
                return new Page(
                        matches.stream().limit(limit).toList(), revision, matches.size() > limit);
            });
        }

        @Override
        public long put(String key, byte[] value, long lease) {
            return run(() -> {
                if (key.isEmpty()) {
                    throw new StoreException(
                            StoreException.Code.INVALID_ARGUMENT,
                            "etcdserver: key is not provided");
                }
                if (lease != NO_LEASE && !ttlByLease.containsKey(lease)) {
                    throw new StoreException(
                            StoreException.Code.NOT_FOUND, "etcdserver: requested lease not found");
                }
                KeyValue entry = new KeyValue(key, value.clone(), ++revision, lease);
                keys.put(key, entry);
                publish(new WatchEvent(false, entry));
                return entry.modRevision();
            });
        }

        @Override
        public boolean compareAndPut(String key, long modRevision, byte[] value, long lease) {
            return run(() ->
                    get(key).map(KeyValue::modRevision).orElse(0L) == modRevision
                            && put(key, value, lease) > 0);
        }

        @Override
        public boolean delete(String key) {
            return run(() -> remove(key));
        }

        @Override
        public long grantLease(long ttlSeconds) {
            return run(() -> {
                ttlByLease.put(++lastLease, Math.max(1, ttlSeconds));
                return lastLease;
            });
        }

        @Override
        public long renewLease(long lease) {
            return run(() -> ttlByLease.getOrDefault(lease, 0L));
        }

        @Override
        public boolean revokeLease(long lease) {
            return run(() -> revoke(lease));
        }

        @Override
        public Watch watch(String prefix, long startRevision, WatchListener listener) {
            return run(() -> {
                Watcher watcher =
                        new Watcher(
                                this,
                                prefix,
                                startRevision == 0 ? revision + 1 : startRevision,
                                listener);
                List.copyOf(history).forEach(watcher::offer);
                watchers.add(watcher);
                return () -> watchers.remove(watcher);
            });
        }

        @Override
        public void close() {
            closed = true;
            watchers.removeIf(watcher -> watcher.call == this);
        }
    }
}
