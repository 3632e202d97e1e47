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
 * Runs an external program that converts v2 nodes to v3 keys, with the protocol of etcd 3.4.
 *
 * <p>The program reads a sequence of JSON objects with the node fields of v2 API responses. For
 * each key, it writes an 8-byte little-endian length followed by an {@code mvccpb.KeyValue}. Its
 * standard error is inherited.
 */
public final class KeyTransformer implements AutoCloseable {
    private final Path program;

    /** The reference time for remaining TTLs, in nanoseconds since the epoch. */
    private final long startEpochNanos;

    private final Process process;
    private final OutputStream programInput;
    private final CompletableFuture<Void> outputReader;

    /** Whether the program exited before reading all its input. */
    private boolean exitedEarly;

    /**
     * Starts the program.
     *
     * @param keyConsumer receives the program's output, on a separate thread, until {@link #finish}
     *     returns
     */
    KeyTransformer(Path program, Consumer<KeyValue> keyConsumer) throws IOException {
        this.program = program;
        Instant now = Instant.now();
        this.startEpochNanos = TimeUnit.SECONDS.toNanos(now.getEpochSecond()) + now.getNano();
        this.process =
                CallerEnvironment.restore(new ProcessBuilder(program.toString()))
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
        this.programInput = new BufferedOutputStream(process.getOutputStream(), 1 << 16);
        this.outputReader =
                CompletableFuture.runAsync(
                        () -> readOutput(keyConsumer), Thread.ofVirtual()::start);
    }

    /**
     * Sends a node to the program.
     *
     * @throws IOException if the program has stopped reading
     */
    void send(String path, V2Node node) throws IOException {
        try {
            programInput.write((toJson(path, node) + "\n").getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            exitedEarly = true;
            finish();
        }
    }

    private String toJson(String path, V2Node node) {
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

    private void readOutput(Consumer<KeyValue> keyConsumer) {
        try (InputStream in = process.getInputStream()) {
            readRecords(in, keyConsumer);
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
    public static void readRecords(InputStream in, Consumer<KeyValue> keyConsumer)
            throws IOException {
        while (true) {
            byte[] lengthPrefix = in.readNBytes(Long.BYTES);
            if (lengthPrefix.length == 0) return;
            if (lengthPrefix.length < Long.BYTES) throw new EOFException();
            long length = ByteBuffer.wrap(lengthPrefix).order(ByteOrder.LITTLE_ENDIAN).getLong();
            byte[] record = in.readNBytes(Math.toIntExact(length));
            if (record.length < length) throw new EOFException();
            keyConsumer.accept(KeyRecords.decode(record));
        }
    }

    /**
     * Closes the program's input and waits for all its output.
     *
     * @throws IOException if the program fails or its output is malformed
     */
    void finish() throws IOException {
        try (programInput) {
            programInput.flush();
        } catch (IOException e) {
            exitedEarly = true;
            process.destroy();
        }
        try {
            outputReader.join();
        } catch (CompletionException e) {
            throw new IOException(
                    program
                            + " wrote malformed output; expected KeyValue messages, each preceded"
                            + " by an 8-byte little-endian length",
                    e);
        }
        int exitStatus = process.onExit().join().exitValue();
        if (exitStatus != 0) throw new IOException(program + " exited with status " + exitStatus);
        if (exitedEarly) throw new IOException(program + " exited before reading all nodes");
    }

    @Override
    public void close() {
        process.destroy();
    }
}
