package io.quorate.engine.v2store;

import io.quorate.api.common.Sha256;

import org.jspecify.annotations.Nullable;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.zip.CRC32C;

/**
 * The record formats of the v2 store. Numbers are big-endian, and a string is a 4-byte length
 * followed by UTF-8.
 *
 * <pre>
 * node:   kind (1), expires (8), modified (8), created (8), path if not in the key, value (rest)
 * event:  action (1), silent (1), time (8), index (8), hash (8), path, node, previous node
 * </pre>
 *
 * <p>A node within an event is a length-prefixed node record, with length 0 if it is absent. The
 * key of a node is its path. For a long path it is a digest instead, which sorts after all paths.
 * The key of an event is its slot in the history's ring buffer.
 */
final class V2RecordCodec {
    private static final byte FILE = 1;
    private static final byte DIRECTORY = 2;
    private static final int NODE_FIXED_BYTES = 1 + 3 * Long.BYTES + Integer.BYTES;
    private static final int EVENT_FIXED_BYTES = 2 + 3 * Long.BYTES + 3 * Integer.BYTES;

    /**
     * The maximum length of a path that is used as a key. Longer paths are hashed, because storage
     * plugins limit the key size.
     */
    private static final int MAX_PATH_KEY_BYTES = 1000;

    private static final byte DIGEST_KEY_PREFIX = (byte) 0xff;

    private static final V2StoreEvent.Action[] ACTIONS = V2StoreEvent.Action.values();

    private V2RecordCodec() {}

    /** A decoded node record. */
    record NodeRecord(String path, V2Node node) {}

    /** A decoded event record, with the hash of all nodes after the event. */
    record EventRecord(V2StoreEvent event, long nodesHash) {}

    static byte[] key(String path) {
        byte[] bytes = utf8(path);
        return bytes.length <= MAX_PATH_KEY_BYTES ? bytes : digestKey(bytes);
    }

    private static byte[] digestKey(byte[] path) {
        MessageDigest sha256 = Sha256.newDigest();
        return ByteBuffer.allocate(1 + sha256.getDigestLength())
                .put(DIGEST_KEY_PREFIX)
                .put(sha256.digest(path))
                .array();
    }

    static byte[] encode(String path, V2Node node) {
        byte[] bytes = utf8(path);
        return encodeNode(bytes.length <= MAX_PATH_KEY_BYTES ? new byte[0] : bytes, node);
    }

    private static byte[] encodeNode(byte[] path, V2Node node) {
        byte[] value = node instanceof V2Node.File file ? utf8(file.value()) : new byte[0];
        return ByteBuffer.allocate(NODE_FIXED_BYTES + path.length + value.length)
                .put(node instanceof V2Node.File ? FILE : DIRECTORY)
                .putLong(node.expires())
                .putLong(node.modifiedIndex())
                .putLong(node.createdIndex())
                .putInt(path.length)
                .put(path)
                .put(value)
                .array();
    }

    /**
     * Decodes a node record.
     *
     * @throws IllegalArgumentException if the record is malformed
     */
    static NodeRecord decodeNode(byte[] key, byte[] record) {
        try {
            ByteBuffer in = ByteBuffer.wrap(record);
            byte kind = in.get();
            long expires = in.getLong();
            long modifiedIndex = in.getLong();
            long createdIndex = in.getLong();
            String path = decodeString(in, in.getInt());
            String value = decodeString(in, in.remaining());
            V2Node node =
                    switch (kind) {
                        case FILE -> new V2Node.File(value, expires, modifiedIndex, createdIndex);
                        case DIRECTORY ->
                                new V2Node.Directory(
                                        ChildMap.EMPTY, expires, modifiedIndex, createdIndex);
                        default -> throw new IllegalArgumentException("unknown node kind " + kind);
                    };
            return new NodeRecord(path.isEmpty() ? decodeString(key) : path, node);
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("truncated node record", e);
        }
    }

    static byte[] key(long index) {
        return ByteBuffer.allocate(Short.BYTES).putShort((short) V2History.slot(index)).array();
    }

    static byte[] encode(V2StoreEvent event, long nodesHash) {
        byte[] path = utf8(event.path());
        byte[] current = embeddedNode(event.node());
        byte[] previous = embeddedNode(event.previous());
        return ByteBuffer.allocate(
                        EVENT_FIXED_BYTES + path.length + current.length + previous.length)
                .put((byte) event.action().ordinal())
                .put((byte) (event.silent() ? 1 : 0))
                .putLong(event.time())
                .putLong(event.index())
                .putLong(nodesHash)
                .putInt(path.length)
                .put(path)
                .putInt(current.length)
                .put(current)
                .putInt(previous.length)
                .put(previous)
                .array();
    }

    private static byte[] embeddedNode(@Nullable V2Node node) {
        return node == null ? new byte[0] : encodeNode(new byte[0], node);
    }

    /**
     * Decodes an event record.
     *
     * @throws IllegalArgumentException if the record is malformed
     */
    static EventRecord decodeEvent(byte[] record) {
        try {
            ByteBuffer in = ByteBuffer.wrap(record);
            int action = in.get();
            if (action < 0 || action >= ACTIONS.length) {
                throw new IllegalArgumentException("unknown event action " + action);
            }
            boolean silent = in.get() != 0;
            long time = in.getLong();
            long index = in.getLong();
            long nodesHash = in.getLong();
            String path = decodeString(in, in.getInt());
            V2Node current = embeddedNode(in);
            V2Node previous = embeddedNode(in);
            return new EventRecord(
                    new V2StoreEvent(ACTIONS[action], path, current, previous, silent, time, index),
                    nodesHash);
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("truncated event record", e);
        }
    }

    private static @Nullable V2Node embeddedNode(ByteBuffer in) {
        byte[] record = readBytes(in, in.getInt());
        return record.length == 0 ? null : decodeNode(new byte[0], record).node();
    }

    /** Returns the hash of one record. The hash of the store is the sum of these. */
    static long hash(byte[] key, byte[] record) {
        CRC32C crc = new CRC32C();
        crc.update(key);
        crc.update(record);
        // Mix into 64 bits with the SplitMix64 finalizer. Otherwise, data exchanged between two
        // records might not change the sum.
        long hash = crc.getValue() + 0x9e3779b97f4a7c15L;
        hash = (hash ^ hash >>> 30) * 0xbf58476d1ce4e5b9L;
        hash = (hash ^ hash >>> 27) * 0x94d049bb133111ebL;
        return hash ^ hash >>> 31;
    }

    private static byte[] utf8(String string) {
        return string.getBytes(StandardCharsets.UTF_8);
    }

    private static String decodeString(ByteBuffer in, int length) {
        return decodeString(readBytes(in, length));
    }

    private static String decodeString(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    private static byte[] readBytes(ByteBuffer in, int length) {
        if (length < 0 || length > in.remaining()) {
            throw new BufferUnderflowException();
        }
        byte[] bytes = new byte[length];
        in.get(bytes);
        return bytes;
    }
}
