package io.quorate.engine.service.v2.keys;

import io.quorate.api.common.JsonWriter;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.service.v2.protocol.GoTime;
import io.quorate.engine.service.v2.protocol.KeyException;
import io.quorate.engine.service.v2.protocol.KeyRequest;
import io.quorate.engine.service.v2.protocol.LargeBody;
import io.quorate.engine.v2store.V2Cursor;
import io.quorate.engine.v2store.V2Node;
import io.quorate.engine.v2store.V2NodeVisitor;
import io.quorate.engine.v2store.V2Path;
import io.quorate.engine.v2store.V2Store;
import io.quorate.engine.v2store.V2StoreEvent;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Encodes {@code /v2/keys} responses as etcd does, one line of JSON each. */
final class KeyJson {
    private static final long NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

    /** A value of this length is charged to the pool while it is written. */
    private static final int LARGE_VALUE_CHARS = 16 << 10;

    private final JsonWriter json;

    /** The reference time for remaining TTLs, in nanoseconds since the epoch. */
    private final long nowNanos;

    private KeyJson(JsonWriter json, long nowNanos) {
        this.json = json;
        this.nowNanos = nowNanos;
    }

    /** Returns the line for a JSON value, or empty if it must be streamed with {@link #stream}. */
    static Optional<byte[]> encodeIfSmall(Consumer<JsonWriter> content) {
        return LargeBody.encodeIfSmall(content).map(text -> toBytes(text + "\n"));
    }

    /** Passes the line for a JSON value to a consumer, in chunks. */
    static void stream(Consumer<JsonWriter> content, Consumer<byte[]> out) {
        JsonWriter json = JsonWriter.goCompatible(chunk -> out.accept(toBytes(chunk)));
        content.accept(json);
        out.accept(toBytes(json + "\n"));
    }

    private static byte[] toBytes(String json) {
        // Invalid UTF-8 was decoded to U+FFFD, which Go writes as an escape.
        return json.replace("\ufffd", "\\ufffd").getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Writes the result of a read.
     *
     * @param pool is charged for a large value while it is written, because the store may delete it
     *     in the meantime
     */
    static void writeGet(V2Cursor cursor, KeyRequest request, MemoryPool pool, JsonWriter json) {
        json.beginObject().name("action").value("get").name("node");
        var encoder = new KeyJson(json, request.nowNanos());
        encoder.new ListingWriter(request.recursive(), pool).write(cursor);
        json.endObject();
    }

    /**
     * Writes a store event.
     *
     * @param omitNodes whether to include only the action ({@code noValueOnSuccess})
     */
    static void writeEvent(V2StoreEvent event, boolean omitNodes, JsonWriter json) {
        var encoder = new KeyJson(json, event.time());
        json.beginObject().name("action").value(event.action().wireName());
        if (!omitNodes) {
            json.name("node");
            if (event.node() == null) {
                encoder.writeRemovedNode(event);
            } else {
                encoder.writeNode(event.path(), event.node(), event.index());
            }
            if (event.previous() != null) {
                json.name("prevNode");
                encoder.writeNode(event.path(), event.previous(), event.previous().modifiedIndex());
            }
        }
        json.endObject();
    }

    static byte[] encodeError(KeyException failure) {
        JsonWriter json =
                JsonWriter.goCompatible().beginObject().name("errorCode").value(failure.code);
        json.name("message").value(failure.errorMessage);
        if (!failure.reason.isEmpty()) {
            json.name("cause").value(failure.reason);
        }
        return toBytes(json.name("index").unsigned(failure.index).endObject() + "\n");
    }

    private void writeRemovedNode(V2StoreEvent event) {
        V2Node previousNode = Objects.requireNonNull(event.previous());
        json.beginObject().name("key").value(toClientKey(event.path()));
        if (previousNode instanceof V2Node.Directory) {
            json.name("dir").value(true);
        }
        writeIndexes(event.index(), previousNode.createdIndex());
        json.endObject();
    }

    private void writeNode(String path, V2Node node, long modifiedIndex) {
        beginNode(path, node);
        endNode(node, modifiedIndex);
    }

    private void beginNode(String path, V2Node node) {
        json.beginObject();
        String key = toClientKey(path);
        if (!key.isEmpty()) {
            json.name("key").value(key);
        }
        switch (node) {
            case V2Node.File keyNode -> json.name("value").value(keyNode.value());
            case V2Node.Directory directory -> json.name("dir").value(true);
        }
        writeExpiration(node.expires());
    }

    private void endNode(V2Node node, long modifiedIndex) {
        writeIndexes(modifiedIndex, node.createdIndex());
        json.endObject();
    }

    private static String toClientKey(String path) {
        return path.startsWith(V2Store.KEYS_ROOT)
                ? path.substring(V2Store.KEYS_ROOT.length())
                : path;
    }

    private void writeExpiration(long expiresNanos) {
        if (expiresNanos == 0) {
            return;
        }
        long remainingNanos = expiresNanos - nowNanos;
        long ttl =
                remainingNanos / NANOS_PER_SECOND + (remainingNanos % NANOS_PER_SECOND > 0 ? 1 : 0);
        Instant expiry = Instant.ofEpochSecond(0, expiresNanos);
        json.name("expiration").value(GoTime.format(expiry));
        if (ttl != 0) {
            json.name("ttl").value(ttl);
        }
    }

    /**
     * Writes a node with its non-hidden descendants. A node without such descendants has no {@code
     * nodes} array.
     */
    private final class ListingWriter implements V2NodeVisitor {
        private final boolean recursive;
        private final MemoryPool pool;

        /** Whether the innermost open node has a child, and therefore an open array. */
        private boolean inArray;

        ListingWriter(boolean recursive, MemoryPool pool) {
            this.recursive = recursive;
            this.pool = pool;
        }

        void write(V2Cursor cursor) {
            V2Node node = cursor.node();
            beginChargedNode(cursor.path(), node);
            if (node instanceof V2Node.Directory) traverse(cursor);
            leave(node);
        }

        private void beginChargedNode(String path, V2Node node) {
            if (!(node instanceof V2Node.File file) || file.value().length() < LARGE_VALUE_CHARS) {
                beginNode(path, node);
                return;
            }
            long bytes = (long) Character.BYTES * file.value().length();
            pool.forceAcquire(bytes);
            try {
                beginNode(path, node);
            } finally {
                pool.release(bytes);
            }
        }

        @Override
        public boolean enter(String path, String name, V2Node node) {
            if (V2Path.isHidden(name)) return false;
            if (!inArray) json.name("nodes").beginArray();
            beginChargedNode(path, node);
            inArray = false;
            if (!recursive) leave(node);
            return recursive;
        }

        @Override
        public void leave(V2Node node) {
            if (inArray) json.endArray();
            endNode(node, node.modifiedIndex());
            inArray = true;
        }
    }

    private void writeIndexes(long modifiedIndex, long createdIndex) {
        if (modifiedIndex != 0) {
            json.name("modifiedIndex").unsigned(modifiedIndex);
        }
        if (createdIndex != 0) {
            json.name("createdIndex").unsigned(createdIndex);
        }
    }
}
