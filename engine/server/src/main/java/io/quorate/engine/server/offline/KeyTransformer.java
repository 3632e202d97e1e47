package io.quorate.engine.server.offline;

import io.quorate.api.common.CallerEnvironment;
import io.quorate.api.common.JsonWriter;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.schema.KeyRecords;
import io.quorate.engine.v2store.V2Node;
import io.quorate.engine.v2store.V2Store;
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
public final class KeyTransformer implements AutoCloseable {
    private final Path program;

    /** From which on remaining lives are told, in nanoseconds since 1970. */
    private final long startEpochNanos;

    private final Process process;
    private final OutputStream nodes;
    private final CompletableFuture<Void> reader;

    /** Whether it has ended while there was more for it. */
    private boolean exitedEarly;

    /**
     * Starts the program.
     *
     * @param keys takes what it makes, in a thread of its own until {@link #finish} returns
     */
    KeyTransformer(Path program, Consumer<KeyValue> keys) throws IOException {
        this.program = program;
        Instant now = Instant.now();
        this.startEpochNanos = TimeUnit.SECONDS.toNanos(now.getEpochSecond()) + now.getNano();
        this.process =
                CallerEnvironment.restore(new ProcessBuilder(program.toString()))
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
        this.nodes = new BufferedOutputStream(process.getOutputStream(), 1 << 16);
        this.reader = CompletableFuture.runAsync(() -> readOutput(keys), Thread.ofVirtual()::start);
    }

    /**
     * Gives it a node.
     *
     * @throws IOException when it reads no more
     */
    void send(String path, V2Node node) throws IOException {
        try {
            nodes.write((json(path, node) + "\n").getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            exitedEarly = true;
            finish();
        }
    }

    private String json(String path, V2Node node) {
        JsonWriter json = JsonWriter.goCompatible().beginObject();
        String key =
                path.startsWith(V2Store.KEYS_ROOT)
                        ? path.substring(V2Store.KEYS_ROOT.length())
                        : path;
        if (!key.isEmpty()) json.name("key").value(key);
        switch (node) {
            case V2Node.File file -> json.name("value").value(file.value());
            case V2Node.Directory _ -> json.name("dir").value(true);
        }
        if (node.expires() != 0) {
            json.name("expiration").value(Instant.ofEpochSecond(0, node.expires()).toString());
            long ttl = Math.ceilDiv(node.expires() - startEpochNanos, TimeUnit.SECONDS.toNanos(1));
            if (ttl != 0) json.name("ttl").value(ttl);
        }
        if (node.modifiedIndex() != 0) json.name("modifiedIndex").unsigned(node.modifiedIndex());
        if (node.createdIndex() != 0) json.name("createdIndex").unsigned(node.createdIndex());
        return json.endObject().toString();
    }

    private void readOutput(Consumer<KeyValue> keys) {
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
     * @throws StorageException.CorruptionException if a record is not a key
     */
    public static void readRecords(InputStream in, Consumer<KeyValue> keys) throws IOException {
        while (true) {
            byte[] lengthPrefix = in.readNBytes(Long.BYTES);
            if (lengthPrefix.length == 0) return;
            if (lengthPrefix.length < Long.BYTES) throw new EOFException();
            long length = ByteBuffer.wrap(lengthPrefix).order(ByteOrder.LITTLE_ENDIAN).getLong();
            byte[] record = in.readNBytes(Math.toIntExact(length));
            if (record.length < length) throw new EOFException();
            keys.accept(KeyRecords.decode(record));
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
            exitedEarly = true;
            process.destroy();
        }
        try {
            reader.join();
        } catch (CompletionException e) {
            throw new IOException(
                    program
                            + " writes something else than keys, each behind its length in eight"
                            + " little-endian bytes",
                    e);
        }
        int code = process.onExit().join().exitValue();
        if (code != 0) throw new IOException(program + " ended with code " + code);
        if (exitedEarly) throw new IOException(program + " ended before it had read all nodes");
    }

    @Override
    public void close() {
        process.destroy();
    }
}
