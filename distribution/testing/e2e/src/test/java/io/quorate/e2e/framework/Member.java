package io.quorate.e2e.framework;

import io.quorate.testing.Wait;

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
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * A Quorate or etcd server process with its own ports and directory, which can be stopped, killed
 * and restarted on the same data. It forms a single-member cluster unless {@link #asClusterMember}
 * is called.
 *
 * <p>A member gets an election timeout of 5 seconds, because on a busy machine a process can go
 * without CPU time for longer than etcd's default of one second. The request timeout is then 15
 * seconds, and the minimum lease TTL is 8 seconds. A single etcd member keeps its default, because
 * it waits for part of an election timeout at every start.
 *
 * <p>Not thread-safe, except for {@link #kill()}.
 */
public final class Member {
    /** The message that both servers log when they are ready for clients. */
    private static final String READY_MESSAGE = "ready to serve client requests";

    private static final String DEFAULT_TIMEOUT_FLAG = "--election-timeout=5000";

    /**
     * Raises the request timeout to 65 seconds, for full-speed writes on a slow disk. A single
     * member does not wait for an election, so start-up is unaffected.
     */
    public static final String LONG_TIMEOUT_FLAG = "--election-timeout=30000";

    /**
     * Selects etcd's default, for a test that waits for elections or timeouts. The test must
     * tolerate an election at any time, or have the tag {@code timing}.
     */
    public static final String SHORT_TIMEOUT_FLAG = "--election-timeout=1000";

    private static final Set<Integer> ALLOCATED_PORTS = ConcurrentHashMap.newKeySet();

    /**
     * The fork number of this JVM. Test JVMs run concurrently, so each uses only the ports that
     * equal its fork number modulo 8.
     */
    private static final int FORK_NUMBER = Integer.getInteger("quorate.fork", 1);

    /**
     * JVM options of Quorate's programs. Most run for seconds, too short for C2 and its profiling
     * to pay off, or for C1 on methods that are called only a few hundred times. {@code
     * -Dmember.jvm=} runs them with the launcher's options only.
     */
    static final String JVM_OPTIONS =
            System.getProperty(
                    "member.jvm", "-XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=5");

    private static final int START_TIMEOUT_SECONDS = 120;
    private static final int STOP_TIMEOUT_SECONDS = 60;
    private static final int LOG_TAIL_CHARS = 6000;

    private final String name;
    private Path executable;
    private final Path directory;
    private final List<String> flags;
    private boolean singleMember = true;
    private Duration startTimeout = Duration.ofSeconds(START_TIMEOUT_SECONDS);
    private String jvmOptions = JVM_OPTIONS;
    private String scheme = "http";
    private final Map<String, String> environment = new HashMap<>();
    private final int clientPort = freePort();
    private final int peerPort = freePort();
    private int advertisedPeerPort = peerPort;
    private List<String> launcher = List.of();
    private volatile Process process;
    private Thread outputThread;
    private final Map<CompletableFuture<String>, String> awaitedLogLines =
            new ConcurrentHashMap<>();

    Member(String name, Path executable, Path directory, List<String> flags) {
        this.name = name;
        this.executable = executable;
        this.directory = directory;
        this.flags = new ArrayList<>(flags);
    }

    /**
     * Omits the default name and initial cluster, which the caller sets with {@link #addFlags} or
     * {@link #withEnv}.
     */
    public Member asClusterMember() {
        singleMember = false;
        return this;
    }

    /**
     * Uses {@code https} for the client and peer URLs. Certificates are configured with {@link
     * #addFlags}.
     */
    public Member withTls() {
        scheme = "https";
        return this;
    }

    /** Keeps the launcher's JIT settings, for tests that put the member under sustained load. */
    public Member withProductionJit() {
        jvmOptions = "";
        return this;
    }

    /** Advertises the port of a proxy to the peers. Call it before {@link #peerUrl} is used. */
    public Member withAdvertisedPeerPort(int port) {
        advertisedPeerPort = port;
        return this;
    }

    /** Prepends a program, which must {@code exec} the server, to the command line. */
    public Member withLauncher(String... command) {
        launcher = List.of(command);
        return this;
    }

    /** Replaces the program for subsequent starts. */
    public Member withExecutable(Path program) {
        executable = program;
        return this;
    }

    /** Adds flags for subsequent starts. */
    public Member addFlags(String... extraFlags) {
        flags.addAll(List.of(extraFlags));
        return this;
    }

    /** Removes the flags that start with a prefix from subsequent starts. */
    public Member removeFlags(String prefix) {
        flags.removeIf(flag -> flag.startsWith(prefix));
        return this;
    }

    /** Sets an environment variable for subsequent starts. */
    public Member withEnv(String variable, String value) {
        environment.put(variable, value);
        return this;
    }

    /** Sets how long subsequent starts may take. */
    public Member withStartTimeout(Duration timeout) {
        startTimeout = timeout;
        return this;
    }

    /** Starts the process and waits until it is ready. A failure includes its log. */
    public void start() {
        CompletableFuture<String> readyFuture = whenReady();
        launch();
        await(readyFuture);
    }

    /** Starts the processes of a cluster together, and waits until all are ready. */
    public static void startAll(Collection<Member> members) {
        Map<Member, CompletableFuture<String>> ready = new LinkedHashMap<>();
        members.forEach(member -> ready.put(member, member.whenReady()));
        members.forEach(Member::launch);
        ready.forEach(Member::await);
    }

    /** Returns a future that completes when the current or next process logs that it is ready. */
    public CompletableFuture<String> whenReady() {
        return whenLogged(READY_MESSAGE);
    }

    /**
     * Returns a future for the next log line that contains {@code text}. It fails if the process
     * exits first.
     */
    public CompletableFuture<String> whenLogged(String text) {
        CompletableFuture<String> line = new CompletableFuture<>();
        awaitedLogLines.put(line, text);
        return line;
    }

    /** Waits for a future from {@link #whenLogged}. A failure includes the log. */
    public void await(CompletableFuture<String> line) {
        try {
            line.orTimeout(startTimeout.toSeconds(), TimeUnit.SECONDS).join();
        } catch (CompletionException e) {
            throw new AssertionError(name + " did not start: " + e.getCause() + diagnostics(), e);
        }
    }

    /** Starts the process without waiting for it to be ready. */
    public void launch() {
        if (isAlive()) throw new IllegalStateException(name + " is already running");
        ProcessBuilder builder = new ProcessBuilder(command());
        builder.environment().keySet().removeIf(key -> key.startsWith("ETCD"));
        // Make the start script use the tests' JDK rather than the machine's default.
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().putAll(environment);
        prependJvmOptions(builder, jvmOptions);
        try {
            Files.createDirectories(directory);
            process = builder.redirectErrorStream(true).directory(directory.toFile()).start();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot run " + executable, e);
        }
        Process startedProcess = process;
        outputThread = Thread.ofPlatform().daemon().start(() -> copyOutput(startedProcess));
    }

    /** Inserts {@code options} before those in {@code QUORATE_JAVA_OPTS}, which override them. */
    static void prependJvmOptions(ProcessBuilder builder, String options) {
        builder.environment()
                .merge("QUORATE_JAVA_OPTS", options, (present, added) -> added + " " + present);
    }

    private List<String> command() {
        List<String> command = new ArrayList<>(launcher);
        command.add(executable.toString());
        command.addAll(List.of("--data-dir", dataDir().toString()));
        command.addAll(List.of("--listen-client-urls", url(clientPort)));
        command.addAll(List.of("--advertise-client-urls", url(clientPort)));
        command.addAll(List.of("--listen-peer-urls", url(peerPort)));
        command.addAll(List.of("--initial-advertise-peer-urls", peerUrl()));
        if (singleMember) {
            command.addAll(List.of("--name", "m1", "--initial-cluster", "m1=" + peerUrl()));
        }
        if (executable.equals(Binaries.quorate())) {
            command.addAll(Binaries.cryptoFlags(Binaries.CRYPTO_PLUGIN));
        }
        if (!singleMember || !Binaries.isEtcd(executable)) command.add(DEFAULT_TIMEOUT_FLAG);
        command.addAll(flags);
        return command;
    }

    /**
     * Copies the process's output to the log file and completes the futures that wait for a line.
     */
    private void copyOutput(Process source) {
        IOException failure = new IOException("the process exited");
        try (BufferedReader lines = source.inputReader(StandardCharsets.UTF_8);
                BufferedWriter log =
                        Files.newBufferedWriter(
                                logFile(), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                log.write(line);
                log.newLine();
                log.flush();
                String currentLine = line;
                awaitedLogLines.forEach((future, text) -> {
                    if (!currentLine.contains(text)) return;
                    awaitedLogLines.remove(future);
                    future.complete(currentLine);
                });
            }
        } catch (IOException e) {
            failure = e;
        }
        for (CompletableFuture<String> future : awaitedLogLines.keySet()) {
            awaitedLogLines.remove(future);
            future.completeExceptionally(failure);
        }
    }

    /** Sends SIGTERM and returns the exit code. */
    public int stop() {
        // Process.destroy() would close the output pipe, and SIGPIPE would preempt the graceful
        // shutdown.
        process.toHandle().destroy();
        return awaitExit();
    }

    /** Waits for the process to exit and returns its exit code. */
    public int awaitExit() {
        try {
            if (!process.waitFor(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new AssertionError(name + " did not stop in time" + diagnostics());
            }
            outputThread.join();
            return process.exitValue();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Returns whether the process exits within the given time. */
    public boolean exitsWithin(long time, TimeUnit unit) {
        try {
            return process.waitFor(time, unit);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Sends SIGKILL and waits until the process has exited. */
    public void kill() {
        Process currentProcess = process;
        Thread outputReader = outputThread;
        if (currentProcess == null) return;
        Processes.kill(currentProcess);
        // Wait for the reader thread; otherwise, on reaching the end of this process's output, it
        // could fail futures that belong to the next start.
        try {
            outputReader.join();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /**
     * Sends SIGSTOP, and waits until every thread has stopped, which takes a while on a busy
     * machine. The kernel continues to accept connections for the process.
     */
    public void pause() {
        signal("STOP");
        String script = "while grep -qs '^State:.[RS]' /proc/%d/task/*/status; do :; done";
        Exec.run(List.of("sh", "-c", script.formatted(pid())), Map.of(), "");
    }

    /** Sends SIGCONT. */
    public void resume() {
        signal("CONT");
    }

    private void signal(String name) {
        Exec.Result result =
                Exec.run(List.of("sh", "-c", "kill -" + name + " " + pid()), Map.of(), "");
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

    /**
     * Returns {@code 127.0.0.1:PORT} of the client listener, prefixed with {@code https://} if it
     * uses TLS.
     */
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

    /** Returns the directory that holds the data directory and the log. */
    public Path directory() {
        return directory;
    }

    public Path dataDir() {
        return directory.resolve("data");
    }

    public String peerUrl() {
        return url(advertisedPeerPort);
    }

    private Path logFile() {
        return directory.resolve("log");
    }

    /**
     * Waits until the log contains the text. A response can arrive before the corresponding log
     * line is written.
     */
    public void awaitLog(String text) {
        Wait.until(() -> log().contains(text), () -> ": " + text + diagnostics());
    }

    /** Returns the output of all starts of this member. */
    public String log() {
        try {
            return Files.exists(logFile()) ? Files.readString(logFile()) : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the command line and the end of the log, for failure messages. */
    public String diagnostics() {
        String log = log();
        String tail = log.substring(Math.max(0, log.length() - LOG_TAIL_CHARS));
        return "\n--- " + name + ": " + String.join(" ", command()) + "\n" + tail + "\n---\n";
    }

    /** Runs etcd's etcdctl against this member, with timeouts that only guard against hangs. */
    public Exec.Result etcdctl(String... arguments) {
        List<String> command =
                new ArrayList<>(
                        List.of(Binaries.etcdctl37().toString(), "--endpoints=" + endpoint()));
        command.addAll(List.of(arguments));
        return Exec.runEtcdctl(command, Map.of(), "");
    }

    /** Returns the value of a metric, summed over all label sets. */
    public double metric(String name) {
        return metric(name, "");
    }

    /** Returns the sum of the metric's samples whose line contains {@code label}. */
    public double metric(String name, String label) {
        return metric(endpoint(), name, label);
    }

    static double metric(String endpoint, String name, String label) {
        URI uri = URI.create("http://" + endpoint + "/metrics");
        try (InputStream in = open(uri)) {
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

    private static InputStream open(URI uri) throws IOException {
        var connection = uri.toURL().openConnection();
        connection.setReadTimeout((int) TimeUnit.SECONDS.toMillis(START_TIMEOUT_SECONDS));
        return connection.getInputStream();
    }

    /** Returns the resident set size in bytes. */
    public long residentBytes() {
        return statusBytes("VmRSS:");
    }

    /** Returns the highest resident set size of the current process in bytes. */
    public long peakResidentBytes() {
        return statusBytes("VmHWM:");
    }

    private long statusBytes(String field) {
        try {
            return Files.readAllLines(Path.of("/proc", Long.toString(pid()), "status")).stream()
                    .filter(line -> line.startsWith(field))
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
     * Returns a free port that this JVM has not handed out before, since an earlier one may belong
     * to a server that has not started yet. Ports are below Linux's ephemeral range, so an outgoing
     * connection cannot take one while its server is down. If the port is taken anyway, the server
     * fails to start with a clear error.
     */
    public static int freePort() {
        while (true) {
            int port = 8 * ThreadLocalRandom.current().nextInt(1_875, 4_000) + FORK_NUMBER % 8;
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
