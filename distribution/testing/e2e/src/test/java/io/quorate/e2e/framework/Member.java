package io.quorate.e2e.framework;

import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * One server process, ours or a real etcd, on ports and in a folder of its own, which can be
 * stopped, killed and started again on the same data. It is a cluster of one unless it is said to
 * be {@linkplain #asClusterMember in one} with others.
 *
 * <p>Used by one thread, but for {@link #kill()}, which any thread may call.
 */
public final class Member {
    /** What every server writes on its standard error once clients are served. */
    private static final String READY_MESSAGE = "ready to serve client requests";

    /**
     * For one that writes at full speed on a slow disk: its requests may take 65 seconds, and not
     * seven. Alone, it does not wait for an election.
     */
    public static final String LONG_TIMEOUT_FLAG = "--election-timeout=30000";

    private static final Set<Integer> ALLOCATED_PORTS = ConcurrentHashMap.newKeySet();

    /** Test JVMs run concurrently. Each uses the ports that equal its fork number modulo 8. */
    private static final int FORK = Integer.getInteger("quorate.fork", 1);

    /**
     * JVM options of our members. Most run for seconds, too short for C2 and its profiling to pay
     * off. {@code -Dmember.jvm=} runs them with the launcher's options only.
     */
    private static final String JVM_OPTIONS =
            System.getProperty("member.jvm", "-XX:TieredStopAtLevel=1");

    private static final int START_SECONDS = 120;
    private static final int STOP_SECONDS = 60;
    private static final int LOG_TAIL_CHARS = 6000;

    private final String name;
    private final Path executable;
    private final Path directory;
    private final List<String> flags;
    private boolean singleMember = true;
    private String jvmOptions = JVM_OPTIONS;
    private String scheme = "http";
    private final Map<String, String> environment = new HashMap<>();
    private final int clientPort = freePort();
    private final int peerPort = freePort();
    private volatile Process process;
    private Thread reader;
    private final Map<CompletableFuture<String>, String> pendingLines = new ConcurrentHashMap<>();

    Member(String name, Path executable, Path directory, List<String> flags) {
        this.name = name;
        this.executable = executable;
        this.directory = directory;
        this.flags = new ArrayList<>(flags);
    }

    /** Leaves the name and the initial cluster to {@link #addFlags} and {@link #withEnv}. */
    public Member asClusterMember() {
        singleMember = false;
        return this;
    }

    /** Asks for TLS at both of its addresses; the keys come by {@link #addFlags}. */
    public Member withTls() {
        scheme = "https";
        return this;
    }

    /** Keeps the launcher's JIT settings, for tests that put the member under sustained load. */
    public Member withProductionJit() {
        jvmOptions = "";
        return this;
    }

    /** Gives more flags to later starts. */
    public Member addFlags(String... extraFlags) {
        flags.addAll(List.of(extraFlags));
        return this;
    }

    /** Sets a variable of the process's environment, for later starts. */
    public Member withEnv(String variable, String value) {
        environment.put(variable, value);
        return this;
    }

    /** Starts the process and waits until it serves; fails with its log when it does not. */
    public void start() {
        CompletableFuture<String> ready = whenReady();
        launch();
        await(ready);
    }

    /** Completes when the process, perhaps one yet to be started, has written that it serves. */
    public CompletableFuture<String> whenReady() {
        return whenLogged(READY_MESSAGE);
    }

    /**
     * Completes with the next line that holds {@code text}; exceptionally when the process ends
     * before.
     */
    public CompletableFuture<String> whenLogged(String text) {
        CompletableFuture<String> line = new CompletableFuture<>();
        pendingLines.put(line, text);
        return line;
    }

    /** Waits for what {@link #whenLogged} returned; fails with the log when it does not come. */
    public void await(CompletableFuture<String> line) {
        try {
            line.orTimeout(START_SECONDS, TimeUnit.SECONDS).join();
        } catch (CompletionException e) {
            throw new AssertionError(name + " did not start: " + e.getCause() + diagnostics(), e);
        }
    }

    /** Starts the process without waiting for it to serve. */
    public void launch() {
        if (isAlive()) throw new IllegalStateException(name + " runs already");
        ProcessBuilder builder = new ProcessBuilder(command());
        builder.environment().keySet().removeIf(key -> key.startsWith("ETCD"));
        // A start script must take the JDK that the tests run on, not the machine's usual one.
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().putAll(environment);
        if (!jvmOptions.isEmpty()) {
            builder.environment()
                    .merge("QUORATE_JAVA_OPTS", jvmOptions, (own, common) -> common + " " + own);
        }
        try {
            Files.createDirectories(directory);
            process = builder.redirectErrorStream(true).directory(directory.toFile()).start();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot run " + executable, e);
        }
        Process started = process;
        reader = Thread.ofVirtual().start(() -> copyOutput(started));
    }

    private List<String> command() {
        List<String> command = new ArrayList<>();
        command.add(executable.toString());
        command.addAll(List.of("--data-dir", dataDir().toString()));
        command.addAll(List.of("--listen-client-urls", url(clientPort)));
        command.addAll(List.of("--advertise-client-urls", url(clientPort)));
        command.addAll(List.of("--listen-peer-urls", url(peerPort)));
        command.addAll(List.of("--initial-advertise-peer-urls", url(peerPort)));
        if (singleMember) {
            command.addAll(List.of("--name", "m1", "--initial-cluster", "m1=" + peerUrl()));
        }
        command.addAll(flags);
        return command;
    }

    /**
     * Copies what the process prints to the log file and tells the threads that wait for a line.
     */
    private void copyOutput(Process source) {
        IOException failure = new IOException("the process ended");
        try (BufferedReader lines = source.inputReader(StandardCharsets.UTF_8);
                BufferedWriter log =
                        Files.newBufferedWriter(
                                logFile(), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                log.write(line);
                log.newLine();
                log.flush();
                String current = line;
                pendingLines.forEach((future, text) -> {
                    if (!current.contains(text)) return;
                    pendingLines.remove(future);
                    future.complete(current);
                });
            }
        } catch (IOException e) {
            failure = e;
        }
        for (CompletableFuture<String> future : pendingLines.keySet()) {
            pendingLines.remove(future);
            future.completeExceptionally(failure);
        }
    }

    /** Asks the process to stop (SIGTERM) and returns its exit code. */
    public int stop() {
        // Process.destroy() would close our end of its output, and SIGPIPE would end it first.
        process.toHandle().destroy();
        return awaitExit();
    }

    /** Waits for the process to end by itself and returns its exit code. */
    public int awaitExit() {
        try {
            if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
                throw new AssertionError(name + " did not stop in time" + diagnostics());
            }
            reader.join();
            return process.exitValue();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Whether the process ends by itself within that time. */
    public boolean exitsWithin(long time, TimeUnit unit) {
        try {
            return process.waitFor(time, unit);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Kills the process at once (SIGKILL) and waits until it is gone. */
    public void kill() {
        Process victim = process;
        Thread outputReader = reader;
        if (victim == null) return;
        Processes.kill(victim);
        // Or the end of its output would be taken for the end of the next start.
        try {
            outputReader.join();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Stops the process where it is (SIGSTOP); the kernel goes on to accept connections for it. */
    public void pause() {
        signal("STOP");
    }

    /** Lets a paused process go on (SIGCONT). */
    public void resume() {
        signal("CONT");
    }

    private void signal(String name) {
        Exec.Result result =
                Exec.run(List.of("kill", "-" + name, Long.toString(pid())), Map.of(), "");
        if (result.exitCode() != 0) {
            throw new AssertionError("kill -" + name + ": " + result.stderr());
        }
    }

    public boolean isAlive() {
        return process != null && process.isAlive();
    }

    public long pid() {
        return process.pid();
    }

    /** {@code 127.0.0.1:PORT} of the client listener, with its scheme where that is https. */
    public String endpoint() {
        return (scheme.equals("https") ? "https://" : "") + "127.0.0.1:" + clientPort;
    }

    public int clientPort() {
        return clientPort;
    }

    public int peerPort() {
        return peerPort;
    }

    public String name() {
        return name;
    }

    /** Holds the data and the log. */
    public Path directory() {
        return directory;
    }

    public Path dataDir() {
        return directory.resolve("data");
    }

    public String peerUrl() {
        return url(peerPort);
    }

    private Path logFile() {
        return directory.resolve("log");
    }

    /**
     * Waits until the process has printed this; fails with the log when it does not. For what it
     * says of a call that was answered: the answer may be here before the line.
     */
    public void awaitLog(String text) {
        Cluster.await(() -> log().contains(text), () -> ": " + text + diagnostics());
    }

    /** All that the process has printed, over all its starts. */
    public String log() {
        try {
            return Files.exists(logFile()) ? Files.readString(logFile()) : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The end of the log, for the message of a failed test. */
    public String diagnostics() {
        String log = log();
        String tail = log.substring(Math.max(0, log.length() - LOG_TAIL_CHARS));
        return "\n--- " + name + ": " + String.join(" ", command()) + "\n" + tail + "\n---\n";
    }

    /** A metric without labels, or the sum over all of them. */
    public double metric(String name) {
        return metric(name, "");
    }

    /** The sum of a metric over those of its labels whose line holds {@code label}. */
    public double metric(String name, String label) {
        URI uri = URI.create("http://" + endpoint() + "/metrics");
        try (InputStream in = uri.toURL().openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> line.startsWith(name + "{") || line.startsWith(name + " "))
                    .filter(line -> line.contains(label))
                    .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                    .sum();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Resident memory of the process in bytes. */
    public long residentBytes() {
        try {
            return Files.readAllLines(Path.of("/proc", Long.toString(pid()), "status")).stream()
                    .filter(line -> line.startsWith("VmRSS:"))
                    .map(line -> line.replaceAll("[^0-9]", ""))
                    .mapToLong(kib -> Long.parseLong(kib) * 1024)
                    .findFirst()
                    .orElseThrow();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String url(int port) {
        return scheme + "://127.0.0.1:" + port;
    }

    /**
     * A port that is free now and that nobody got before: one whose server is yet to be started is
     * free, too. Below those that Linux gives to connections which go out, for one of these could
     * take it while its server is away. A server that finds it taken fails its start by name.
     */
    public static int freePort() {
        while (true) {
            int port = 8 * ThreadLocalRandom.current().nextInt(1_875, 4_000) + FORK % 8;
            if (ALLOCATED_PORTS.add(port) && isFree(port)) return port;
        }
    }

    private static boolean isFree(int port) {
        try (var socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (BindException e) {
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
