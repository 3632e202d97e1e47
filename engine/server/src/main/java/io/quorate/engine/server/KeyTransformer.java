package io.quorate.engine.server;

import io.quorate.api.text.CallerEnvironment;
import io.quorate.api.text.JsonWriter;
import io.quorate.engine.state.KeyRows;
import io.quorate.engine.state.KeyValue;
import io.quorate.engine.tree.Tree;
import io.quorate.engine.tree.TreeNode;
import io.quorate.spi.storage.StorageException;

import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A program that makes keys of the v3 API of nodes of the v2 API, as etcd 3.4 calls it. It reads
 * the nodes as JSON objects, one after another, with the fields that the v2 API answers with. For
 * each key that it makes it writes eight bytes, little-endian, with the length of what follows, and
 * an {@code mvccpb.KeyValue}. What it says on its standard error is shown.
 */
final class KeyTransformer implements AutoCloseable {
    private final Path program;

    /** From which on remaining lives are told, in nanoseconds since 1970. */
    private final long time;

    private final Process process;
    private final OutputStream nodes;
    private final CompletableFuture<Void> reading;

    /** Whether it has ended while there was more for it. */
    private boolean unread;

    /**
     * Starts the program.
     *
     * @param keys takes what it makes, in a thread of its own until {@link #finish} returns
     */
    KeyTransformer(Path program, Consumer<KeyValue> keys) throws IOException {
        this.program = program;
        Instant now = Instant.now();
        this.time = TimeUnit.SECONDS.toNanos(now.getEpochSecond()) + now.getNano();
        this.process =
                CallerEnvironment.restore(new ProcessBuilder(program.toString()))
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
        this.nodes = new BufferedOutputStream(process.getOutputStream(), 1 << 16);
        this.reading = CompletableFuture.runAsync(() -> read(keys), Thread.ofVirtual()::start);
    }

    /**
     * Gives it a node.
     *
     * @throws IOException when it reads no more
     */
    void send(String path, TreeNode node) throws IOException {
        try {
            nodes.write((json(path, node) + "\n").getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            unread = true;
            finish();
        }
    }

    private String json(String path, TreeNode node) {
        JsonWriter json = JsonWriter.likeGo().beginObject();
        String key = path.startsWith(Tree.KEYS) ? path.substring(Tree.KEYS.length()) : path;
        if (!key.isEmpty()) json.name("key").value(key);
        switch (node) {
            case TreeNode.File file -> json.name("value").value(file.value());
            case TreeNode.Directory _ -> json.name("dir").value(true);
        }
        if (node.expires() != 0) {
            json.name("expiration").value(Instant.ofEpochSecond(0, node.expires()).toString());
            long ttl = Math.ceilDiv(node.expires() - time, TimeUnit.SECONDS.toNanos(1));
            if (ttl != 0) json.name("ttl").value(ttl);
        }
        if (node.modified() != 0) json.name("modifiedIndex").unsigned(node.modified());
        if (node.created() != 0) json.name("createdIndex").unsigned(node.created());
        return json.endObject().toString();
    }

    private void read(Consumer<KeyValue> keys) {
        try (InputStream in = process.getInputStream()) {
            readRecords(in, keys);
        } catch (IOException
                | ArithmeticException
                | IllegalArgumentException
                | StorageException e) {
            process.destroy();
            throw new CompletionException(e);
        }
    }

    /**
     * Reads length-prefixed keys until the stream ends.
     *
     * @throws EOFException if it ends within a record
     * @throws ArithmeticException if a length does not fit an {@code int}
     * @throws IllegalArgumentException if a length is negative
     * @throws StorageException.Corruption if a record is not a key
     */
    static void readRecords(InputStream in, Consumer<KeyValue> keys) throws IOException {
        while (true) {
            byte[] first = in.readNBytes(Long.BYTES);
            if (first.length == 0) return;
            if (first.length < Long.BYTES) throw new EOFException();
            long length = ByteBuffer.wrap(first).order(ByteOrder.LITTLE_ENDIAN).getLong();
            byte[] row = in.readNBytes(Math.toIntExact(length));
            if (row.length < length) throw new EOFException();
            keys.accept(KeyRows.decode(row));
        }
    }

    /**
     * Waits until the program has made all keys.
     *
     * @throws IOException when it fails, or writes something else
     */
    void finish() throws IOException {
        try (nodes) {
            nodes.flush();
        } catch (IOException e) {
            unread = true;
            process.destroy();
        }
        try {
            reading.join();
        } catch (CompletionException e) {
            throw new IOException(
                    program
                            + " writes something else than keys, each behind its length in eight"
                            + " little-endian bytes",
                    e);
        }
        int code = process.onExit().join().exitValue();
        if (code != 0) throw new IOException(program + " ended with code " + code);
        if (unread) throw new IOException(program + " ended before it had read all nodes");
    }

    @Override
    public void close() {
        process.destroy();
    }
}
