package io.quorate.benchmarks.process;

import io.quorate.benchmarks.config.BenchmarkOptions;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** A member in a process and a data directory of its own. */
public final class ServerProcess implements AutoCloseable {
    private static final String READY_MESSAGE = "ready to serve client requests";
    private static final int TIMEOUT_SECONDS = 60;
    private static final int LOG_TAIL_LINES = 30;

    private final String name;
    private final Member member;
    private final CompletableFuture<Void> ready = new CompletableFuture<>();
    private final Deque<String> logTail = new ArrayDeque<>();
    private final Process process;
    private final long startedNanos;

    /** The name and ports of a member, which it keeps when it is started again. */
    public record Member(String name, int clientPort, int peerPort) {
        public String peerUrl() {
            return url(peerPort);
        }

        private String clientUrl() {
            return url(clientPort);
        }

        private static String url(int port) {
            return "http://127.0.0.1:" + port;
        }

        /** Members on ports that are free now. */
        public static List<Member> allocate(int count) {
            List<ServerSocket> sockets = new ArrayList<>();
            try {
                // All are held at once, so that no port is given out twice.
                for (int i = 0; i < 2 * count; i++) {
                    sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
                }
                List<Member> members = new ArrayList<>();
                for (int i = 0; i < count; i++) {
                    int client = sockets.get(2 * i).getLocalPort();
                    int peer = sockets.get(2 * i + 1).getLocalPort();
                    members.add(new Member("m" + (i + 1), client, peer));
                }
                for (ServerSocket socket : sockets) socket.close();
                return members;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /**
     * Starts a member on an empty folder, or on the data which an earlier process has left there.
     *
     * @param commandPrefix words before the program's own, such as a tracer that runs it
     * @param initialCluster the members to bootstrap with, in the form of the flag
     * @param existing whether the cluster is there already and this member is new to it
     */
    ServerProcess(
            BenchmarkOptions.Server server,
            List<String> commandPrefix,
            List<String> flags,
            Member member,
            String initialCluster,
            boolean existing,
            Path directory)
            throws IOException {
        this.name = server.name();
        this.member = member;
        List<String> command = new ArrayList<>(commandPrefix);
        command.add(server.executable().toString());
        command.addAll(List.of("--name", member.name()));
        command.addAll(List.of("--data-dir", directory.resolve("data").toString()));
        command.addAll(List.of("--listen-client-urls", member.clientUrl()));
        command.addAll(List.of("--advertise-client-urls", member.clientUrl()));
        command.addAll(List.of("--listen-peer-urls", member.peerUrl()));
        command.addAll(List.of("--initial-advertise-peer-urls", member.peerUrl()));
        command.addAll(List.of("--initial-cluster", initialCluster));
        command.addAll(List.of("--initial-cluster-state", existing ? "existing" : "new"));
        command.addAll(flags);
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().keySet().removeIf(key -> key.startsWith("ETCD"));
        startedNanos = System.nanoTime();
        process = builder.start();
        // When this tool is ended early, its servers are not left behind.
        Runtime.getRuntime()
                .addShutdownHook(Thread.ofPlatform().unstarted(process::destroyForcibly));
        Thread.ofVirtual().start(this::readOutput);
    }

    /** A cluster of one. */
    public ServerProcess(
            BenchmarkOptions.Server server, List<String> flags, Member member, Path directory)
            throws IOException {
        this(
                server,
                List.of(),
                flags,
                member,
                member.name() + "=" + member.peerUrl(),
                false,
                directory);
    }

    private void readOutput() {
        try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                appendToLogTail(line);
                if (line.contains(READY_MESSAGE)) ready.complete(null);
            }
            ready.completeExceptionally(new IOException("the process ended"));
        } catch (IOException e) {
            ready.completeExceptionally(e);
        }
    }

    private synchronized void appendToLogTail(String line) {
        logTail.addLast(line);
        if (logTail.size() > LOG_TAIL_LINES) logTail.removeFirst();
    }

    private synchronized String log() {
        return String.join(System.lineSeparator(), logTail);
    }

    /** Waits until clients are served. */
    public void awaitReady() throws IOException {
        try {
            ready.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException(name + " does not serve:\n" + log(), e);
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }

    /** {@link System#nanoTime()} when the process was started. */
    public long startedNanos() {
        return startedNanos;
    }

    public int clientPort() {
        return member.clientPort();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** What the member has forced to disk so far, from the page of its metrics. */
    DiskCounters diskCounters() throws IOException {
        return DiskCounters.of(MetricsSnapshot.scrape(member.clientPort()));
    }

    /** CPU time the process has used so far, user and system, in nanoseconds. */
    public long cpuNanos() throws IOException {
        return stats().cpuNanos();
    }

    /** Resident memory in bytes. */
    public long residentBytes() throws IOException {
        return stats().residentBytes();
    }

    /** The most resident memory that there was, in bytes. */
    long peakBytes() throws IOException {
        return stats().peakBytes();
    }

    private ProcessStats stats() {
        return new ProcessStats(process.pid());
    }

    /** Ends the process as a crash of it would, with no chance to tell anybody. */
    public void kill() throws IOException {
        process.toHandle().destroyForcibly();
        try {
            process.waitFor();
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        // Process.destroy() would close our end of its output, and SIGPIPE would end it first.
        process.toHandle().destroy();
        try {
            if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly().waitFor();
            }
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }

    public static void deleteRecursively(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) Files.delete(file);
        }
    }
}
