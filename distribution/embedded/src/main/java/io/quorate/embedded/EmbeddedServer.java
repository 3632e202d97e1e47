package io.quorate.embedded;

import java.nio.file.Path;

/**
 * A single-member server in this JVM, listening on free ports of 127.0.0.1.
 *
 * <pre>{@code
 * try (var server = EmbeddedServer.inMemory()) {
 *     connectTo(server.endpoint());
 * }
 * }</pre>
 *
 * <p>Servers share no state, so any number of them can run concurrently. Thread-safe.
 */
public final class EmbeddedServer implements AutoCloseable {
    private final EmbeddedCluster cluster;

    private EmbeddedServer(EmbeddedCluster cluster) {
        this.cluster = cluster;
    }

    /**
     * Starts an empty server that stores its data on the heap, and waits until it serves client
     * requests.
     *
     * @throws IllegalStateException if the server is not ready within one minute
     */
    public static EmbeddedServer inMemory() {
        return inMemory(EmbeddedOptions.DEFAULT);
    }

    /**
     * Like {@link #inMemory()}, with flags and plugins.
     *
     * @throws IllegalArgumentException if a flag is invalid
     */
    public static EmbeddedServer inMemory(EmbeddedOptions options) {
        return new EmbeddedServer(
                EmbeddedCluster.bootstrap(1, "memory", DataRoot.temporary(), options));
    }

    /**
     * Starts a server on a data directory and waits until it serves client requests. Writes are
     * synced to disk, and the directory is kept when the server is closed.
     *
     * @param directory the data directory, created if it does not exist. If another server has
     *     locked it, this method blocks until the lock is released, as etcd does
     * @throws RuntimeException if the directory is corrupt or not writable
     */
    public static EmbeddedServer onDisk(Path directory) {
        return onDisk(directory, EmbeddedOptions.DEFAULT);
    }

    /**
     * Like {@link #onDisk(Path)}, with flags and plugins.
     *
     * @throws IllegalArgumentException if a flag is invalid
     */
    public static EmbeddedServer onDisk(Path directory, EmbeddedOptions options) {
        return new EmbeddedServer(
                EmbeddedCluster.bootstrap(1, "file", DataRoot.persistent(directory), options));
    }

    /**
     * Returns the client URL, {@code http://127.0.0.1:PORT}, which serves gRPC, the JSON gateway
     * and metrics.
     */
    public String endpoint() {
        return cluster.endpoints().getFirst();
    }

    /** Opens another endpoint, which a test can cut off; see {@link EmbeddedCluster#newLink}. */
    public ClientLink newLink() {
        return cluster.newLink();
    }

    /** Ends the session that holds a lock or a key; see {@link EmbeddedCluster#expireSessionOf}. */
    public void expireSessionOf(String name) {
        cluster.expireSessionOf(name);
    }

    /** Stops the server, releases its ports and deletes its temporary files. Idempotent. */
    @Override
    public void close() {
        cluster.close();
    }
}
