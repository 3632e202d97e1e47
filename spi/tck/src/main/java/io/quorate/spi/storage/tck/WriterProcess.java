package io.quorate.spi.storage.tck;

import io.quorate.spi.loader.ContextProxy;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.WriteBatch;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Semaphore;

/**
 * A child process that writes to a store as fast as it can and prints the index of each
 * acknowledged write, until the parent kills it.
 */
final class WriterProcess {
    private static final int COMPACT_INTERVAL = 500;
    private static final int SYNC_INTERVAL = 7;

    /**
     * Limit on appends awaiting fsync. A log buffers them on the heap, however slow the disk is.
     */
    private static final int MAX_IN_FLIGHT = 1_000;

    private final Process process;
    private final BufferedReader output;

    private WriterProcess(Process process, BufferedReader output) {
        this.process = process;
        this.output = output;
    }

    /** Starts the child and waits until it has opened the store. */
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
        settings.forEach((key, value) -> command.add(key + "=" + value));
        Process process =
                new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        BufferedReader output = process.inputReader();
        if (!"open".equals(output.readLine())) {
            process.destroyForcibly();
            throw new AssertionError("the child process did not start; see its stderr");
        }
        return new WriterProcess(process, output);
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
        long lastAcknowledgedIndex = 0;
        for (int i = 0; i < acknowledgements; i++) {
            lastAcknowledgedIndex = maxAcknowledgedIndex(output.readLine(), lastAcknowledgedIndex);
        }
        // Process.destroyForcibly would also close the pipe and lose the last acknowledgements.
        process.toHandle().destroyForcibly();
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            lastAcknowledgedIndex = maxAcknowledgedIndex(line, lastAcknowledgedIndex);
        }
        process.waitFor();
        return lastAcknowledgedIndex;
    }

    /** Kills the child after it has printed the given number of lines, unless it exits first. */
    void killAfterLines(int lines) throws IOException, InterruptedException {
        for (int i = 0; i < lines && output.readLine() != null; i++) continue;
        process.toHandle().destroyForcibly();
        while (output.readLine() != null) continue;
        process.waitFor();
    }

    /** Waits for the child to exit and returns its exit code. */
    int waitForExit() throws IOException, InterruptedException {
        while (output.readLine() != null) continue;
        return process.waitFor();
    }

    /**
     * Returns the larger of {@code lastAcknowledgedIndex} and the index on the line. The kill may
     * truncate the last line, but a truncated number is smaller, so taking the maximum is safe.
     */
    private static long maxAcknowledgedIndex(String line, long lastAcknowledgedIndex) {
        if (line == null) {
            throw new AssertionError("the child process exited unexpectedly; see its stderr");
        }
        return line.isEmpty()
                ? lastAcknowledgedIndex
                : Math.max(lastAcknowledgedIndex, Long.parseLong(line));
    }

    static byte[] data(long number) {
        byte[] data = new byte[(int) (number * 37 % 900)];
        new Random(number).nextBytes(data);
        return data;
    }

    static byte[] key(long number) {
        return ByteBuffer.allocate(8).putLong(number).array();
    }

    public static void main(String[] args) throws Exception {
        StorageProvider provider =
                (StorageProvider) Class.forName(args[0]).getConstructor().newInstance();
        TestStorageEnv env = TestStorageEnv.forDirectory(Path.of(args[2]));
        for (String setting : Arrays.asList(args).subList(3, args.length)) {
            int separator = setting.indexOf('=');
            env = env.with(setting.substring(0, separator), setting.substring(separator + 1));
        }
        if (args[1].startsWith("budget:")) ResourceContract.runInChild(provider, args[1], env);
        else if (args[1].equals("log")) appendForever(provider.openLog(env));
        else if (args[1].equals("state")) commitForever(provider.openState(env));
        else {
            installSnapshot(
                    provider.openState(env), Long.parseLong(args[1].replace("install:", "")));
        }
    }

    /**
     * Installs a large snapshot while also committing to the old state. Those commits must not
     * appear in the new state.
     */
    private static void installSnapshot(StateStore store, long recordCount) {
        PrintStream out = System.out;
        out.println("open");
        try (SnapshotInstaller installer =
                store.beginInstall(new LogPosition(SnapshotInstallContract.NEW_INDEX, 2))) {
            for (long i = 1; i <= recordCount; i++) {
                installer.put(StateStoreContract.KEYS, key(i), SnapshotInstallContract.value(i));
                if (i % (recordCount / 100) != 0) continue;
                WriteBatch concurrentBatch = new WriteBatch();
                concurrentBatch.put(StateStoreContract.META, key(i), data(i));
                store.commit(concurrentBatch, store.applied(), Durability.LAZY);
                out.println(i);
            }
            out.println("committing");
            installer.commit();
        }
        out.println("installed");
        store.close();
    }

    private static void appendForever(RaftLog log) throws InterruptedException {
        PrintStream out = System.out;
        out.println("open");
        Semaphore inFlight = new Semaphore(MAX_IN_FLIGHT);
        for (long i = log.lastIndex() + 1; ; i++) {
            long index = i;
            inFlight.acquire();
            HardState state = new HardState(1, index, log.durableIndex());
            log.append(List.of(new LogEntry(index, 1, 0, data(index))), state)
                    .whenComplete((done, failure) -> {
                        if (failure == null) out.println(index);
                        inFlight.release(); // a failure is thrown by the next append
                    });
            if (index % COMPACT_INTERVAL == 0) log.compact(Math.max(0, log.durableIndex() - 100));
        }
    }

    private static void commitForever(StateStore store) {
        PrintStream out = System.out;
        out.println("open");
        for (long i = store.applied().index() + 1; ; i++) {
            WriteBatch batch = new WriteBatch();
            batch.put(StateStoreContract.KEYS, key(i), data(i));
            boolean sync = i % SYNC_INTERVAL == 0;
            Durability durability = sync ? Durability.SYNC : Durability.LAZY;
            var commitFuture = store.commit(batch, new LogPosition(i, 1), durability);
            if (!sync) continue;
            commitFuture.join();
            out.println(i);
        }
    }
}
