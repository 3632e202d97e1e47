package io.quorate.engine.service.v2.keys;

import io.quorate.api.common.JsonWriter;
import io.quorate.engine.service.v2.protocol.GoTime;
import io.quorate.engine.service.v2.protocol.KeyException;
import io.quorate.engine.v2store.V2Node;
import io.quorate.engine.v2store.V2NodeVisitor;
import io.quorate.engine.v2store.V2Path;
import io.quorate.engine.v2store.V2Result.Found;
import io.quorate.engine.v2store.V2Store;
import io.quorate.engine.v2store.V2StoreEvent;

import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** Encodes {@code /v2/keys} responses as etcd does, one line of JSON each. */
final class KeyJson {
    private static final long NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

    /** How many levels of a node's descendants to include. */
    private enum Depth {
        NONE,
        CHILDREN,
        ALL
    }

    private final JsonWriter json = JsonWriter.goCompatible();

    /** The reference time for remaining TTLs, in nanoseconds since the epoch. */
    private final long nowNanos;

    private KeyJson(long nowNanos) {
        this.nowNanos = nowNanos;
    }

    /**
     * Encodes the result of a read.
     *
     * @param nowNanos the time of the request
     */
    static String encodeGet(Found found, boolean recursive, long nowNanos) {
        var encoder = new KeyJson(nowNanos);
        V2Node node = found.node();
        encoder.json.beginObject().name("action").value("get").name("node");
        encoder.writeNode(
                found.path(), node, node.modifiedIndex(), recursive ? Depth.ALL : Depth.CHILDREN);
        return encoder.finish();
    }

    /**
     * Encodes a store event.
     *
     * @param omitNodes whether to include only the action ({@code noValueOnSuccess})
     */
    static String encodeEvent(V2StoreEvent event, boolean omitNodes) {
        var encoder = new KeyJson(event.time());
        encoder.json.beginObject().name("action").value(event.action().wireName());
        if (!omitNodes) {
            encoder.json.name("node");
            if (event.node() == null) {
                encoder.writeRemovedNode(event);
            } else {
                encoder.writeNode(event.path(), event.node(), event.index(), Depth.NONE);
            }
            if (event.previous() != null) {
                V2Node previousNode = event.previous();
                encoder.json.name("prevNode");
                encoder.writeNode(
                        event.path(), previousNode, previousNode.modifiedIndex(), Depth.NONE);
            }
        }
        return encoder.finish();
    }

    static String encodeError(KeyException failure) {
        var encoder = new KeyJson(0);
        encoder.json.beginObject().name("errorCode").value(failure.code);
        encoder.json.name("message").value(failure.errorMessage);
        if (!failure.reason.isEmpty()) {
            encoder.json.name("cause").value(failure.reason);
        }
        encoder.json.name("index").unsigned(failure.index);
        return encoder.finish();
    }

    private String finish() {
        // Invalid UTF-8 was decoded to U+FFFD, which Go writes as an escape.
        return json.endObject().toString().replace("\ufffd", "\\ufffd") + "\n";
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

    private void writeNode(String path, V2Node node, long modifiedIndex, Depth depth) {
        beginNode(path, node);
        if (node instanceof V2Node.Directory directory && depth != Depth.NONE) {
            var listingWriter = new ListingWriter(depth == Depth.ALL);
            listingWriter.traverse(path, directory);
            listingWriter.endChildren();
        }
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
     * Writes the non-hidden descendants of a directory. A node without such descendants has no
     * {@code nodes} array.
     */
    private final class ListingWriter implements V2NodeVisitor {
        private final boolean recursive;

        /** Whether the innermost open node has a child, and therefore an open array. */
        private boolean inArray;

        ListingWriter(boolean recursive) {
            this.recursive = recursive;
        }

        @Override
        public boolean enter(String path, String name, V2Node node) {
            if (V2Path.isHidden(name)) return false;
            if (!inArray) json.name("nodes").beginArray();
            beginNode(path, node);
            inArray = false;
            if (!recursive) leave(node);
            return recursive;
        }

        @Override
        public void leave(V2Node node) {
            endChildren();
            endNode(node, node.modifiedIndex());
            inArray = true;
        }

        void endChildren() {
            if (inArray) json.endArray();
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
