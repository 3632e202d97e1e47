package io.quorate.embedded;

import java.nio.file.Path;

/**
 * A real server in this JVM, on free ports of 127.0.0.1, with etcd's defaults.
 *
 * <pre>{@code
 * try (var server = EmbeddedServer.inMemory()) {
 *     connectTo(server.endpoint());
 * }
 * }</pre>
 *
 * Servers share nothing, so any number may run side by side. Any thread.
 */
public final class EmbeddedServer implements AutoCloseable {
    private final EmbeddedCluster cluster;

    private EmbeddedServer(EmbeddedCluster cluster) {
        this.cluster = cluster;
    }

    /**
     * Starts an empty server that keeps its data in the heap, and returns when it serves.
     *
     * @throws IllegalStateException when it does not serve within a minute
     */
    public static EmbeddedServer inMemory() {
        return new EmbeddedServer(EmbeddedCluster.bootstrap(1, "memory", DataRoot.temporary()));
    }

    /**
     * Starts a server on the data of a directory, and returns when it serves. Writes are forced to
     * the disk, and the directory stays when the server is closed.
     *
     * @param directory is made if it is missing; while another server has it, this waits, as etcd
     *     does
     * @throws RuntimeException for a directory that is damaged or not writable
     */
    public static EmbeddedServer onDisk(Path directory) {
        return new EmbeddedServer(
                EmbeddedCluster.bootstrap(1, "file", DataRoot.persistent(directory)));
    }

    /** Where gRPC, JSON and the metrics are served: {@code http://127.0.0.1:PORT}. */
    public String endpoint() {
        return cluster.endpoints().getFirst();
    }

    /** Stops the server and frees its ports and temporary files. A second call does nothing. */
    @Override
    public void close() {
        cluster.close();
    }
}
