package io.quorate.engine.v2store;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.zip.CRC32C;

/**
 * Rows of the tree. Numbers are big-endian; a text is its length in 4 bytes and its UTF-8.
 *
 * <pre>
 * node:   kind (1), expires (8), modified (8), created (8), path if the key is none, value to the end
 * event:  action (1), silent (1), time (8), index (8), sum (8), path, node now, node before
 * </pre>
 *
 * A node inside an event is a row with its length before it, 0 for none. The key of a node is its
 * path; that of a longer one is a digest, which sorts behind all paths. The key of an event is its
 * place among those that are kept.
 */
final class V2RecordCodec {
    private static final byte FILE = 1;
    private static final byte DIRECTORY = 2;
    private static final int NODE_BYTES = 1 + 3 * Long.BYTES + Integer.BYTES;
    private static final int EVENT_BYTES = 2 + 3 * Long.BYTES + 3 * Integer.BYTES;

    /** Storage plugins promise no more than some KiB. */
    private static final int MAX_PATH_KEY_BYTES = 1000;

    private static final byte DIGEST_KEY_PREFIX = (byte) 0xff;

    private static final V2StoreEvent.Action[] ACTIONS = V2StoreEvent.Action.values();

    private V2RecordCodec() {}

    /** A node as its row tells it. */
    record NodeRecord(String path, V2Node node) {}

    /** An event as its row tells it, with the sum of all nodes after it. */
    record EventRecord(V2StoreEvent event, long nodesHash) {}

    static byte[] key(String path) {
        byte[] bytes = utf8(path);
        return bytes.length <= MAX_PATH_KEY_BYTES ? bytes : digest(bytes);
    }

    private static byte[] digest(byte[] path) {
        try {
            MessageDigest sha = MessageDigest.getInstance("SHA-256");
            return ByteBuffer.allocate(1 + sha.getDigestLength())
                    .put(DIGEST_KEY_PREFIX)
                    .put(sha.digest(path))
                    .array();
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every Java has SHA-256", e);
        }
    }

    static byte[] encode(String path, V2Node node) {
        byte[] bytes = utf8(path);
        return encodeNode(bytes.length <= MAX_PATH_KEY_BYTES ? new byte[0] : bytes, node);
    }

    private static byte[] encodeNode(byte[] path, V2Node node) {
        byte[] value = node instanceof V2Node.File file ? utf8(file.value()) : new byte[0];
        return ByteBuffer.allocate(NODE_BYTES + path.length + value.length)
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
     * @throws IllegalArgumentException for a row that no release wrote
     */
    static NodeRecord decodeNode(byte[] key, byte[] record) {
        try {
            ByteBuffer in = ByteBuffer.wrap(record);
            byte kind = in.get();
            long expires = in.getLong();
            long modified = in.getLong();
            long created = in.getLong();
            String path = string(in, in.getInt());
            String value = string(in, in.remaining());
            V2Node node =
                    switch (kind) {
                        case FILE -> new V2Node.File(value, expires, modified, created);
                        case DIRECTORY ->
                                new V2Node.Directory(ChildMap.EMPTY, expires, modified, created);
                        default -> throw new IllegalArgumentException("a node of kind " + kind);
                    };
            return new NodeRecord(path.isEmpty() ? string(key) : path, node);
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("a node that ends too early", e);
        }
    }

    static byte[] key(long index) {
        return ByteBuffer.allocate(Short.BYTES)
                .putShort((short) Long.remainderUnsigned(index, V2WatchHub.HISTORY_SIZE))
                .array();
    }

    static byte[] encode(V2StoreEvent event, long nodesHash) {
        byte[] path = utf8(event.path());
        byte[] current = embeddedNode(event.node());
        byte[] previous = embeddedNode(event.previous());
        return ByteBuffer.allocate(EVENT_BYTES + path.length + current.length + previous.length)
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

    private static byte[] embeddedNode(V2Node node) {
        return node == null ? new byte[0] : encodeNode(new byte[0], node);
    }

    /**
     * @throws IllegalArgumentException for a row that no release wrote
     */
    static EventRecord decodeEvent(byte[] record) {
        try {
            ByteBuffer in = ByteBuffer.wrap(record);
            int action = in.get();
            if (action < 0 || action >= ACTIONS.length) {
                throw new IllegalArgumentException("an event of kind " + action);
            }
            boolean silent = in.get() != 0;
            long time = in.getLong();
            long index = in.getLong();
            long nodesHash = in.getLong();
            String path = string(in, in.getInt());
            V2Node current = embeddedNode(in);
            V2Node previous = embeddedNode(in);
            return new EventRecord(
                    new V2StoreEvent(ACTIONS[action], path, current, previous, silent, time, index),
                    nodesHash);
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("an event that ends too early", e);
        }
    }

    private static V2Node embeddedNode(ByteBuffer in) {
        byte[] record = bytes(in, in.getInt());
        return record.length == 0 ? null : decodeNode(new byte[0], record).node();
    }

    /** What a row adds to the sum over all of them: any change of it is a change of the sum. */
    static long hash(byte[] key, byte[] record) {
        CRC32C crc = new CRC32C();
        crc.update(key);
        crc.update(record);
        // Spread over 64 bits (the finalizer of SplitMix64), or what two rows exchange would not
        // show in the sum.
        long mixed = crc.getValue() + 0x9e3779b97f4a7c15L;
        mixed = (mixed ^ mixed >>> 30) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ mixed >>> 27) * 0x94d049bb133111ebL;
        return mixed ^ mixed >>> 31;
    }

    private static byte[] utf8(String string) {
        return string.getBytes(StandardCharsets.UTF_8);
    }

    private static String string(ByteBuffer in, int length) {
        return string(bytes(in, length));
    }

    private static String string(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    private static byte[] bytes(ByteBuffer in, int length) {
        if (length < 0 || length > in.remaining()) {
            throw new BufferUnderflowException();
        }
        byte[] bytes = new byte[length];
        in.get(bytes);
        return bytes;
    }
}
