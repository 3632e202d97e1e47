package io.quorate.benchmarks.coordination;

import io.quorate.benchmarks.process.ProcessStats;
import io.quorate.benchmarks.process.ServerProcess;

import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/** Three {@link Instance} processes with new data directories. Not thread-safe. */
final class InstanceGroup implements AutoCloseable {
    private static final int PORTS_PER_INSTANCE = 3;

    private final Path directory = Files.createTempDirectory("coordination-");
    private final List<Process> processes = new ArrayList<>();
    private boolean keepsLogs;

    InstanceGroup() throws IOException {}

    /**
     * Starts the instances, and waits until each has written a key.
     *
     * @param jvmOptions returns the additional options for the instance with an index
     */
    void start(String system, IntFunction<List<String>> jvmOptions) throws IOException {
        String ports = freePorts();
        for (int i = 0; i < Instance.COUNT; i++) {
            List<String> command = new ArrayList<>();
            command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
            command.addAll(List.of("-Xmx1g", "-XX:+UseG1GC"));
            command.addAll(jvmOptions.apply(i));
            command.addAll(List.of("-cp", System.getProperty("java.class.path")));
            command.addAll(List.of(Instance.class.getName(), system, Integer.toString(i)));
            command.addAll(List.of(directory.resolve("m" + i).toString(), ports));
            processes.add(
                    new ProcessBuilder(command)
                            .redirectError(directory.resolve("m" + i + ".log").toFile())
                            .start());
        }
        for (Process process : processes) {
            String line = readLine(process);
            if (!line.equals(Instance.READY)) throw new IOException("an instance printed: " + line);
        }
    }

    private static String freePorts() throws IOException {
        List<ServerSocket> sockets = new ArrayList<>();
        try {
            for (int i = 0; i < PORTS_PER_INSTANCE * Instance.COUNT; i++) {
                sockets.add(new ServerSocket(0));
            }
            return sockets.stream()
                    .map(socket -> Integer.toString(socket.getLocalPort()))
                    .collect(Collectors.joining(","));
        } finally {
            for (ServerSocket socket : sockets) socket.close();
        }
    }

    /** Runs a load on all instances at once, and returns the number of operations. */
    long run(Instance.Load load) throws IOException {
        for (Process process : processes) {
            process.outputWriter().write(load.name() + "\n");
            process.outputWriter().flush();
        }
        long operations = 0;
        for (Process process : processes) operations += Long.parseLong(readLine(process));
        return operations;
    }

    private String readLine(Process process) throws IOException {
        String line = process.inputReader().readLine();
        if (line != null) return line;
        keepsLogs = true;
        throw new IOException("an instance has exited; see the logs in " + directory);
    }

    /** Returns the CPU time of all instances so far. */
    long cpuNanos() throws IOException {
        long sum = 0;
        for (Process process : processes) sum += new ProcessStats(process.pid()).cpuNanos();
        return sum;
    }

    /** Returns the mean anonymous memory of the instances. */
    long anonymousBytes() throws IOException {
        long sum = 0;
        for (Process process : processes) sum += new ProcessStats(process.pid()).anonymousBytes();
        return sum / processes.size();
    }

    /** Lets the first instance exit normally, which is when a JVM writes its AOT cache. */
    void exitFirst() throws IOException {
        Process first = processes.getFirst();
        first.outputWriter().close();
        first.inputReader().lines().forEach(System.err::println);
        first.onExit().join();
    }

    @Override
    public void close() throws IOException {
        for (Process process : processes) process.destroyForcibly().onExit().join();
        if (!keepsLogs) ServerProcess.deleteRecursively(directory);
    }
}
