package io.quorate.spi.storage.tck;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.spi.loader.ContextProxy;
import io.quorate.spi.plugin.tck.PackagedPlugin;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.storage.WriteBatch;

import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * A child process that runs a scenario on a store and reports the index of each acknowledged write,
 * until the scenario ends or the parent kills it.
 */
final class WriterProcess implements AutoCloseable {
    /** Distinguishes reports from the output of the plugin and the JVM. */
    private static final String REPORT = "tck-report:";

    private static final String FAILURE = "tck-failure:";

    /** The exit status of a JVM that aborts on a signal. */
    private static final int ABORTED = 134;

    private static final int COMPACT_INTERVAL = 500;
    private static final int SYNC_INTERVAL = 7;

    /**
     * Limit on appends awaiting fsync. A log buffers them on the heap, however slow the disk is.
     */
    private static final int MAX_IN_FLIGHT = 1_000;

    private final Process process;
    private final BufferedReader output;
    private final Path temporary;
    private long acknowledged;
    private String failure = "see its stderr";

    private WriterProcess(Process process, Path temporary) {
        this.process = process;
        this.output = process.inputReader();
        this.temporary = temporary;
    }

    /** Starts the child and waits for its first report. */
    static WriterProcess start(
            StorageProvider provider, String part, Path directory, Map<String, String> settings)
            throws IOException {
        return start(provider, part, directory, settings, 256);
    }

    static WriterProcess start(
            StorageProvider provider,
            String part,
            Path directory,
            Map<String, String> settings,
            int heapMib)
            throws IOException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(
                ChildOptions.inherit(ManagementFactory.getRuntimeMXBean().getInputArguments()));
        // A killed JVM does not delete the native libraries that it has unpacked.
        Path temporary = Files.createTempDirectory("tck-child");
        command.add("-Djava.io.tmpdir=" + temporary);
        String heapOption = "-Xmx" + heapMib + "m";
        command.addAll(
                List.of(
                        heapOption,
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "--enable-native-access=ALL-UNNAMED"));
        command.addAll(List.of("-cp", classPath(), WriterProcess.class.getName()));
        command.addAll(
                List.of(ContextProxy.targetClass(provider).getName(), part, directory.toString()));
        command.add(PackagedPlugin.directoryOf(provider).map(Path::toString).orElse(""));
        settings.forEach((key, value) -> command.add(key + "=" + value));
        Process process =
                new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        // Surefire sets system properties at run time, so they are not among the options.
        ByteArrayOutputStream properties = new ByteArrayOutputStream();
        Properties strings = new Properties();
        System.getProperties()
                .forEach((key, value) -> strings.setProperty(key.toString(), value.toString()));
        strings.store(properties, "");
        DataOutputStream input = new DataOutputStream(process.getOutputStream());
        input.writeInt(properties.size());
        properties.writeTo(input);
        input.flush();
        WriterProcess child = new WriterProcess(process, temporary);
        child.awaitReports(1);
        return child;
    }

    /** Returns this JVM's module path and class path, combined into one class path. */
    private static String classPath() {
        Set<String> pathEntries = new LinkedHashSet<>();
        for (String property :
                List.of("jdk.module.path", "java.class.path", "surefire.test.class.path")) {
            String value = System.getProperty(property, "");
            pathEntries.addAll(Arrays.asList(value.split(File.pathSeparator)));
        }
        pathEntries.remove("");
        return String.join(File.pathSeparator, pathEntries);
    }

    /**
     * Kills the child after the given number of acknowledgements, and returns the last acknowledged
     * index.
     */
    long killAfter(int acknowledgements) throws IOException, InterruptedException {
        awaitReports(acknowledgements);
        // Right after an acknowledgement, a backend is between two writes.
        LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(5_000_000));
        killAfterLines(0);
        return acknowledged;
    }

    /** Kills the child after the given number of reports, unless it exits first. */
    void killAfterLines(int lines) throws IOException, InterruptedException {
        for (int i = 0; i < lines && readReport(); i++) continue;
        // Process.destroyForcibly would also close the pipe and lose the last acknowledgements.
        process.toHandle().destroyForcibly();
        waitForExit();
    }

    /** Waits for the child to exit and returns its exit code. */
    private int waitForExit() throws IOException, InterruptedException {
        while (readReport()) continue;
        int status = process.waitFor();
        close();
        return status;
    }

    /** Asserts that the scenario succeeds, and returns the last acknowledged index. */
    long awaitSuccess() throws IOException, InterruptedException {
        int status = waitForExit();
        assertEquals(0, status, "the child process failed: " + failure);
        return acknowledged;
    }

    /** Like {@link #awaitSuccess}, but accepts that a {@link SyncTrap} kills the child. */
    long awaitSyncTrap() throws IOException, InterruptedException {
        return waitForExit() == SyncTrap.EXIT_STATUS ? acknowledged : awaitSuccess();
    }

    /** Like {@link #awaitSuccess}, but accepts a crash once the directory's disk has failed. */
    long awaitPowerCut(Path directory) throws IOException, InterruptedException {
        if (waitForExit() != ABORTED) awaitSuccess();
        assertThrows(
                IOException.class,
                () -> Files.createFile(directory.resolveSibling("probe")),
                "the child process ended before the power cut");
        return acknowledged;
    }

    /**
     * Suspends the child at a random point of its next writes, when its files are as SIGKILL would
     * leave them, and returns the last acknowledged index. Requires Linux.
     */
    long suspend(Random random) throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        awaitReports(1);
        long writeNanos = Math.clamp(System.nanoTime() - startNanos, 1_000_000, 500_000_000);
        LockSupport.parkNanos(random.nextLong(2 * writeNanos));
        signal("STOP");
        while (hasRunningThread()) LockSupport.parkNanos(200_000);
        while (hasCompleteLine()) parse(output.readLine());
        return acknowledged;
    }

    void resume() throws IOException, InterruptedException {
        signal("CONT");
    }

    private void signal(String name) throws IOException, InterruptedException {
        String command = "kill -" + name + " " + process.pid();
        assertEquals(
                0,
                new ProcessBuilder("sh", "-c", command).start().waitFor(),
                "the child process failed; see its stderr");
    }

    private boolean hasRunningThread() throws IOException {
        try (Stream<Path> threads = Files.list(Path.of("/proc/" + process.pid() + "/task"))) {
            return threads.anyMatch(thread -> {
                try {
                    String status = Files.readString(thread.resolve("stat"), ISO_8859_1);
                    return status.charAt(status.lastIndexOf(')') + 2) != 'T';
                } catch (IOException exitedMeanwhile) {
                    return true;
                }
            });
        }
    }

    /** Returns whether a line can be read without blocking. */
    private boolean hasCompleteLine() throws IOException {
        int limit = 1 << 16;
        output.mark(limit + 1);
        boolean complete = false;
        for (int i = 0; i < limit && !complete && output.ready(); i++) {
            complete = output.read() == '\n';
        }
        output.reset();
        return complete;
    }

    private void awaitReports(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            if (readReport()) continue;
            close();
            int status = process.exitValue();
            throw new AssertionError("the child process failed (exit " + status + "): " + failure);
        }
    }

    /** Reads up to the next report, and returns false if the child has exited instead. */
    private boolean readReport() throws IOException {
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            if (parse(line)) return true;
        }
        return false;
    }

    /** Returns whether the line is a report. Each report is one atomic write to the pipe. */
    private boolean parse(String line) {
        int start = line.indexOf(REPORT);
        if (start >= 0) {
            long index = Long.parseLong(line.substring(start + REPORT.length()));
            acknowledged = Math.max(acknowledged, index);
        } else if (line.startsWith(FAILURE)) {
            failure = line.substring(FAILURE.length());
        } else {
            System.out.println(line);
        }
        return start >= 0;
    }

    @Override
    public void close() throws IOException {
        process.toHandle().destroyForcibly();
        process.onExit().join();
        if (Files.exists(temporary)) DirectoryImages.delete(temporary);
    }

    /** Sends an acknowledged index to the parent, or 0 for other progress. */
    static void report(long index) {
        System.out.print(REPORT + index + "\n");
        System.out.flush();
    }

    static byte[] data(long number) {
        byte[] data = new byte[(int) (number * 37 % 900)];
        new Random(number).nextBytes(data);
        return data;
    }

    static byte[] key(long number) {
        return ByteBuffer.allocate(8).putLong(number).array();
    }

    public static void main(String[] args) {
        int status = 1;
        try {
            attachToParent();
            run(args);
            status = 0;
        } catch (Throwable e) {
            System.out.println(FAILURE + e);
            e.printStackTrace(System.out);
        } finally {
            // Shutdown hooks could sync, and threads of the backend could keep the JVM alive.
            Runtime.getRuntime().halt(status);
        }
    }

    /** Takes over the parent's system properties, and arranges to end when the parent does. */
    private static void attachToParent() throws IOException {
        DataInputStream input = new DataInputStream(System.in);
        Properties properties = new Properties();
        properties.load(new ByteArrayInputStream(input.readNBytes(input.readInt())));
        properties.keySet().removeIf(key -> key.toString().startsWith("jdk.module."));
        properties.forEach(System.getProperties()::putIfAbsent);
        ProcessHandle.current()
                .parent()
                .ifPresent(parent -> parent.onExit().thenRun(() -> Runtime.getRuntime().halt(1)));
    }

    private static StorageProvider load(String className, String pluginDirectory)
            throws ReflectiveOperationException {
        if (pluginDirectory.isEmpty()) {
            return Class.forName(className)
                    .asSubclass(StorageProvider.class)
                    .getConstructor()
                    .newInstance();
        }
        return PackagedPlugin.loadAll(Path.of(pluginDirectory), StorageProvider.class).stream()
                .filter(provider -> ContextProxy.targetClass(provider).getName().equals(className))
                .findFirst()
                .orElseThrow();
    }

    private static void run(String[] args) throws Exception {
        StorageProvider provider = load(args[0], args[3]);
        TestStorageEnv env = TestStorageEnv.forDirectory(Path.of(args[2]));
        for (String setting : Arrays.asList(args).subList(4, args.length)) {
            int separator = setting.indexOf('=');
            env = env.with(setting.substring(0, separator), setting.substring(separator + 1));
        }
        String[] mode = args[1].split(":", 2);
        switch (mode[0]) {
            case "log" -> appendForever(provider.openLog(env));
            case "state" -> commitForever(provider.openState(env));
            case "install" -> installSnapshot(provider.openState(env), Long.parseLong(mode[1]));
            case "log-workload" -> Workload.valueOf(mode[1]).writeForever(provider.openLog(env));
            case "state-workload" ->
                    Workload.valueOf(mode[1]).writeForever(provider.openState(env));
            default -> {
                report(0);
                runToCompletion(mode, provider, env);
            }
        }
    }

    private static void runToCompletion(String[] mode, StorageProvider provider, TestStorageEnv env)
            throws IOException {
        switch (mode[0]) {
            case "budget" -> ResourceContract.runInChild(provider, Part.valueOf(mode[1]), env);
            case "log-cut" -> PowerCuts.run(PowerCuts.LogCut.valueOf(mode[1]), provider, env);
            case "state-cut" -> PowerCuts.run(PowerCuts.StateCut.valueOf(mode[1]), provider, env);
            case "unsynced" -> PowerCuts.crashBeforeSync(Part.valueOf(mode[1]), provider, env);
            case "recovery-cut" -> PowerCuts.recover(Part.valueOf(mode[1]), provider, env);
            case "lazy" -> PowerCuts.commitWithLazyTail(provider.openState(env));
            case "cut" -> LoopDisk.powerSwitch(env.directory()).run();
            case "failed-disk" -> PowerCuts.writeToFailedDisk(Part.valueOf(mode[1]), provider, env);
            case "log-full" -> FullDisks.runLog(provider, env);
            case "state-full" -> FullDisks.runState(provider, env);
            default -> throw new IllegalArgumentException("unknown scenario " + mode[0]);
        }
    }

    /**
     * Installs a large snapshot while also committing to the old state. Those commits must not
     * appear in the new state.
     */
    private static void installSnapshot(StateStore store, long recordCount) {
        report(0);
        try (SnapshotInstaller installer =
                store.beginInstall(new LogPosition(SnapshotInstallContract.NEW_INDEX, 2))) {
            for (long i = 1; i <= recordCount; i++) {
                installer.put(StateStoreContract.KEYS, key(i), SnapshotInstallContract.value(i));
                if (i % (recordCount / 100) != 0) continue;
                WriteBatch concurrentBatch = new WriteBatch();
                concurrentBatch.put(StateStoreContract.META, key(i), data(i));
                store.commit(concurrentBatch, store.applied(), Durability.LAZY);
                report(i);
            }
            report(0);
            installer.commit();
        }
        report(0);
        store.close();
    }

    private static void appendForever(RaftLog log) throws InterruptedException {
        report(0);
        Semaphore inFlight = new Semaphore(MAX_IN_FLIGHT);
        for (long i = log.lastIndex() + 1; ; i++) {
            long index = i;
            inFlight.acquire();
            HardState state = new HardState(1, index, log.durableIndex());
            log.append(List.of(new LogEntry(index, 1, 0, data(index))), state)
                    .whenComplete((done, failure) -> {
                        if (failure == null) report(index);
                        inFlight.release(); // a failure is thrown by the next append
                    });
            if (index % COMPACT_INTERVAL == 0) log.compact(Math.max(0, log.durableIndex() - 100));
        }
    }

    private static void commitForever(StateStore store) {
        report(0);
        for (long i = store.applied().index() + 1; ; i++) {
            WriteBatch batch = new WriteBatch();
            batch.put(StateStoreContract.KEYS, key(i), data(i));
            boolean sync = i % SYNC_INTERVAL == 0;
            Durability durability = sync ? Durability.SYNC : Durability.LAZY;
            var commitFuture = store.commit(batch, new LogPosition(i, 1), durability);
            if (!sync) continue;
            commitFuture.join();
            report(i);
        }
    }
}
