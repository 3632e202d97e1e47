package io.quorate.benchmarks.process;

import io.quorate.benchmarks.config.BenchmarkOptions;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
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

/** A member that runs in its own process and data directory. */
public final class ServerProcess {
    private static final String READY_MESSAGE = "ready to serve client requests";
    private static final int TIMEOUT_SECONDS = 180;
    private static final int LOG_TAIL_LINES = 30;

    private final String name;
    private final Member member;
    private final CompletableFuture<Void> ready = new CompletableFuture<>();
    private final Deque<String> logTail = new ArrayDeque<>();
    private final Process process;

    /** A member's name and addresses, which stay the same across restarts. */
    public record Member(
            String name, String clientScheme, String peerScheme, int clientPort, int peerPort) {
        public String peerUrl() {
            return url(peerScheme, peerPort);
        }

        public String clientUrl() {
            return url(clientScheme, clientPort);
        }

        private static String url(String scheme, int port) {
            return scheme + "://127.0.0.1:" + port;
        }

        /** Returns members with ports that are currently free. */
        static List<Member> allocate(int count, String clientScheme, String peerScheme) {
            List<ServerSocket> sockets = new ArrayList<>();
            try {
                // Keep all sockets open at once, so that no port is allocated twice.
                for (int i = 0; i < 2 * count; i++) {
                    sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
                }
                List<Member> members = new ArrayList<>();
                for (int i = 0; i < count; i++) {
                    int clientPort = sockets.get(2 * i).getLocalPort();
                    int peerPort = sockets.get(2 * i + 1).getLocalPort();
                    members.add(
                            new Member(
                                    "m" + (i + 1), clientScheme, peerScheme, clientPort, peerPort));
                }
                for (ServerSocket socket : sockets) socket.close();
                return members;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /**
     * Starts a member on an empty directory or on the data of an earlier process.
     *
     * @param initialCluster the value of {@code --initial-cluster}
     */
    ServerProcess(
            BenchmarkOptions.Server server,
            List<String> flags,
            Member member,
            String initialCluster,
            Path directory)
            throws IOException {
        this.name = server.name();
        this.member = member;
        List<String> command = new ArrayList<>();
        command.add(server.executable().toString());
        command.addAll(List.of("--name", member.name()));
        command.addAll(List.of("--data-dir", directory.resolve("data").toString()));
        command.addAll(List.of("--listen-client-urls", member.clientUrl()));
        command.addAll(List.of("--advertise-client-urls", member.clientUrl()));
        command.addAll(List.of("--listen-peer-urls", member.peerUrl()));
        command.addAll(List.of("--initial-advertise-peer-urls", member.peerUrl()));
        command.addAll(List.of("--initial-cluster", initialCluster));
        command.addAll(flags);
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().keySet().removeIf(key -> key.startsWith("ETCD"));
        process = builder.start();
        // Do not leak the server if the benchmark is interrupted.
        Runtime.getRuntime()
                .addShutdownHook(Thread.ofPlatform().unstarted(process::destroyForcibly));
        Thread.ofPlatform().daemon().name("server-output").start(this::readOutput);
    }

    private void readOutput() {
        try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                appendToLogTail(line);
                if (line.contains(READY_MESSAGE)) ready.complete(null);
            }
            ready.completeExceptionally(new IOException("the process exited"));
        } catch (IOException e) {
            ready.completeExceptionally(e);
        }
    }

    private synchronized void appendToLogTail(String line) {
        logTail.addLast(line);
        if (logTail.size() > LOG_TAIL_LINES) logTail.removeFirst();
    }

    synchronized String logTailText() {
        return String.join(System.lineSeparator(), logTail);
    }

    /** Waits until the member serves client requests. */
    public void awaitReady() throws IOException {
        try {
            ready.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException(name + " did not become ready:\n" + logTailText(), e);
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }

    public int clientPort() {
        return member.clientPort();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** Returns the member's fsync counters from its metrics. */
    DiskCounters diskCounters() throws IOException {
        try (InputStream in = URI.create(member.clientUrl() + "/metrics").toURL().openStream()) {
            return DiskCounters.fromMetrics(new String(in.readAllBytes(), StandardCharsets.UTF_8));
        }
    }

    ProcessStats stats() {
        return new ProcessStats(process.pid());
    }

    /** Kills the process with SIGKILL and waits for it to exit. */
    public void kill() throws IOException {
        process.toHandle().destroyForcibly();
        try {
            process.waitFor();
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
