package io.quorate.api.client;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.quorate.api.client.cache.CachedKey;
import io.quorate.api.client.cache.ChangeQueue;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.common.LogLimiter;
import io.quorate.api.proto.mvcc.KeyValue;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A {@link PrefixCache} that also holds the decoded values. It has the same guarantees, and blocks
 * and fails in the same way. A value that does not decode affects only its own key. Thread-safe.
 *
 * @param <T> the type of the values. All readers share a value, so it should be immutable
 */
public final class DecodedCache<T> implements AutoCloseable {
    /**
     * Turns a stored value into an object.
     *
     * @param <T> the type of the objects
     */
    @FunctionalInterface
    public interface Decoder<T> {
        /**
         * Decodes a value, normally once for each write. It runs on a listener's thread, or on that
         * of a reader who gets there first, so it must be thread-safe.
         *
         * @throws Exception if the value is invalid. A null result counts as invalid too
         */
        T decode(ByteString value) throws Exception;
    }

    /**
     * One state of a key. Exactly one of the value and the failure is present.
     *
     * @param raw the key as it is stored
     * @param value the result of the decoder
     * @param failure what the decoder has thrown
     * @param <T> the type of the value
     */
    public record Entry<T>(KeyValue raw, Optional<T> value, Optional<Throwable> failure) {
        /** Returns the whole key, decoded as UTF-8. */
        public String key() {
            return raw.getKey().toStringUtf8();
        }
    }

    /**
     * The change of one key. At least one of the two states is present.
     *
     * @param previous empty if the key is new
     * @param current empty if the key was deleted
     * @param <T> the type of the values
     */
    public record Change<T>(Optional<Entry<T>> previous, Optional<Entry<T>> current) {
        /** Returns the whole key, decoded as UTF-8. */
        public String key() {
            return current.or(() -> previous).orElseThrow().key();
        }
    }

    /**
     * The keys of the prefix at one revision. Immutable.
     *
     * @param <T> the type of the values
     */
    public static final class Snapshot<T> {
        private final DecodedCache<T> cache;
        private final PrefixCache.Snapshot raw;

        private Snapshot(DecodedCache<T> cache, PrefixCache.Snapshot raw) {
            this.cache = cache;
            this.raw = raw;
        }

        /** Returns the revision at which the store had exactly these keys. */
        public long revision() {
            return raw.revision();
        }

        /**
         * Returns the value of a key, which is given in full. Empty means that the key is absent.
         *
         * @throws IllegalStateException if the value does not decode; its cause is the decoder's
         */
        public Optional<T> get(String key) {
            Optional<Entry<T>> entry = cache.decodeIfPresent(raw.keys.get(Keys.of(key)));
            entry.flatMap(Entry::failure)
                    .ifPresent(cause -> {
                        throw new IllegalStateException(notDecoded(key, cause), cause);
                    });
            return entry.flatMap(Entry::value);
        }

        /** Returns all keys in key order, including those whose values do not decode. */
        public Collection<Entry<T>> entries() {
            return raw.keys.view(cache::decode);
        }

        /** Returns a new map of the whole keys whose values decode, in key order. */
        public Map<String, T> toMap() {
            Map<String, T> values = new LinkedHashMap<>();
            entries()
                    .forEach(entry ->
                            entry.value.ifPresent(value -> values.put(entry.key(), value)));
            return values;
        }

        /** Returns a new map of the other keys, with what the decoder has thrown. */
        public Map<String, Throwable> failures() {
            Map<String, Throwable> failures = new LinkedHashMap<>();
            entries()
                    .forEach(entry ->
                            entry.failure.ifPresent(cause -> failures.put(entry.key(), cause)));
            return failures;
        }
    }

    private final PrefixCache raw;
    private final Decoder<T> decoder;
    private final RpcClient rpc;
    private final LogLimiter logLimiter = LogLimiter.forWarningsUnderLoad();

    DecodedCache(PrefixCache raw, Decoder<T> decoder, RpcClient rpc) {
        this.raw = raw;
        this.decoder = decoder;
        this.rpc = rpc;
        // Decodes eagerly, so that a bad value is logged even if it is never read.
        raw.addListener(
                step -> decodeIfPresent(step.current()),
                entry -> entry.ifPresent(this::logFailure));
    }

    private Optional<Entry<T>> decodeIfPresent(@Nullable CachedKey key) {
        return Optional.ofNullable(key).map(this::decode);
    }

    @SuppressWarnings("unchecked") // Only this cache decodes the keys of its PrefixCache.
    private Entry<T> decode(CachedKey key) {
        Entry<T> entry = (Entry<T>) key.decoded;
        if (entry != null) return entry;
        try {
            T value =
                    requireNonNull(
                            decoder.decode(key.kv.getValue()), "the decoder has returned null");
            entry = new Entry<>(key.kv, Optional.of(value), Optional.empty());
        } catch (Exception | StackOverflowError e) {
            entry = new Entry<>(key.kv, Optional.empty(), Optional.of(e));
        }
        key.decoded = entry;
        return entry;
    }

    private void logFailure(Entry<T> entry) {
        if (entry.failure.isPresent() && logLimiter.tryAcquire(System.nanoTime()).isPresent()) {
            rpc.log(System.Logger.Level.WARNING, notDecoded(entry.key(), entry.failure.get()));
        }
    }

    /** Omits the decoder's message, which may quote a secret. */
    private static String notDecoded(String key, Throwable cause) {
        return "the value of \"%s\" does not decode (%s); correct or delete it"
                .formatted(key, cause.getClass().getName());
    }

    private Change<T> toChange(ChangeQueue.Step step) {
        return new Change<>(decodeIfPresent(step.previous()), decodeIfPresent(step.current()));
    }

    /** Returns whether the keys have been loaded at least once. Does not block. */
    public boolean isLoaded() {
        return raw.isLoaded();
    }

    /** Returns whether the cache is up to date; see {@link PrefixCache#isCurrent}. */
    public boolean isCurrent() {
        return raw.isCurrent();
    }

    /** Returns the latest known value of a key; see {@link Snapshot#get}. */
    public Optional<T> get(String key) {
        return snapshot().get(key);
    }

    /** Returns the latest known state; see {@link PrefixCache#snapshot}. */
    public Snapshot<T> snapshot() {
        return new Snapshot<>(this, raw.snapshot());
    }

    /** Waits until the cache has reached a revision; see {@link PrefixCache#awaitRevision}. */
    public Snapshot<T> awaitRevision(long minRevision, Duration timeout) {
        return new Snapshot<>(this, raw.awaitRevision(minRevision, timeout));
    }

    /** Adds a listener for each change; see {@link PrefixCache#addListener}. */
    public void addListener(Consumer<Change<T>> listener) {
        raw.addListener(this::toChange, listener);
    }

    /** Like {@link #addListener}, but the listener receives all changes of a revision together. */
    public void addRevisionListener(Consumer<CacheUpdate<Change<T>>> listener) {
        raw.addRevisionListener(this::toChange, listener);
    }

    /**
     * Stops following the store, and discards the changes that no listener has seen. Idempotent.
     */
    @Override
    public void close() {
        raw.close();
    }
}
