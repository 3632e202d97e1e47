package io.quorate.benchmarks.process;

import io.quorate.api.proto.StatusResponse;
import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.JsonConnections;
import io.quorate.benchmarks.client.Rpcs;
import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.timing.Sleep;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Members of one server program, each in a process and folder of its own; often only one. */
public final class ServerCluster implements AutoCloseable {
    private final BenchmarkOptions.Server server;
    private final List<String> commandPrefix;
    private final List<String> flags;
    private final Path directory;
    private final List<ServerProcess.Member> members;
    private final List<ServerProcess> processes = new ArrayList<>();
    private final int initialMembers;

    /** Starts a new cluster and waits until every member serves. */
    public ServerCluster(BenchmarkOptions options, BenchmarkOptions.Server server)
            throws IOException {
        this(options, server, List.of(), options.members(), options.members());
    }

    /**
     * @param commandPrefix words before those of the server program
     * @param totalMembers members that have ports
     * @param initialMembers how many of them make up the new cluster; the others may be added to it
     */
    public ServerCluster(
            BenchmarkOptions options,
            BenchmarkOptions.Server server,
            List<String> commandPrefix,
            int totalMembers,
            int initialMembers)
            throws IOException {
        this.server = server;
        this.commandPrefix = commandPrefix;
        this.flags = options.serverFlags();
        this.directory = Files.createTempDirectory(options.directory(), "benchmark-");
        this.members = ServerProcess.Member.allocate(totalMembers);
        this.initialMembers = initialMembers;
        try {
            for (int i = 0; i < initialMembers; i++) processes.add(start(i));
            for (ServerProcess process : processes) process.awaitReady();
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    private ServerProcess start(int index) throws IOException {
        boolean added = index >= initialMembers;
        String initialCluster =
                members.subList(0, added ? index + 1 : initialMembers).stream()
                        .map(member -> member.name() + "=" + member.peerUrl())
                        .collect(Collectors.joining(","));
        Path memberDirectory =
                Files.createDirectories(directory.resolve(members.get(index).name()));
        return new ServerProcess(
                server,
                commandPrefix,
                flags,
                members.get(index),
                initialCluster,
                added,
                memberDirectory);
    }

    public ServerProcess.Member member(int index) {
        return members.get(index);
    }

    /** Starts the process of a member that was added to the cluster just now. */
    public ServerProcess startAddedMember() throws IOException {
        ServerProcess process = start(processes.size());
        processes.add(process);
        return process;
    }

    /** Starts a member again whose process is gone. */
    public void restart(int index) throws IOException {
        processes.set(index, start(index));
        processes.get(index).awaitReady();
    }

    public ServerProcess process(int index) {
        return processes.get(index);
    }

    /** Connections to the members that the options want; there is a leader. */
    public GrpcConnections connect(BenchmarkOptions options, int connections) throws IOException {
        return new GrpcConnections(targetPorts(options), connections);
    }

    /** As above, for calls as JSON. */
    public JsonConnections connectJson(BenchmarkOptions options, int connections)
            throws IOException {
        return new JsonConnections(targetPorts(options), connections);
    }

    /** Of the members that the options want; there is a leader. */
    public List<Integer> targetPorts(BenchmarkOptions options) throws IOException {
        int leader = awaitLeader();
        if (options.target() == BenchmarkOptions.Target.LEADER) {
            return List.of(members.get(leader).clientPort());
        }
        return members.subList(0, processes.size()).stream()
                .map(ServerProcess.Member::clientPort)
                .toList();
    }

    /** The number of the member that leads, as it says itself; waits for one. */
    public int awaitLeader() throws IOException {
        for (int polls = 0; polls < 600; polls++) {
            for (int i = 0; i < processes.size(); i++) {
                if (processes.get(i).isAlive() && isLeader(i)) return i;
            }
            Sleep.millis(100);
        }
        throw new IOException(server.name() + " has no leader");
    }

    private boolean isLeader(int index) throws IOException {
        try (GrpcConnections connection = new GrpcConnections(members.get(index).clientPort(), 1)) {
            StatusResponse status = Rpcs.status(connection.channelFor(0));
            return status.getLeader() == status.getHeader().getMemberId();
        }
    }

    /** CPU time of all members. */
    public long cpuNanos() throws IOException {
        long sum = 0;
        for (ServerProcess process : processes) sum += process.cpuNanos();
        return sum;
    }

    /** Resident memory of all members. */
    public long residentBytes() throws IOException {
        long sum = 0;
        for (ServerProcess process : processes) sum += process.residentBytes();
        return sum;
    }

    /** The sum of the most that each member ever had. */
    public long peakBytes() throws IOException {
        long sum = 0;
        for (ServerProcess process : processes) sum += process.peakBytes();
        return sum;
    }

    public DiskCounters diskCounters() throws IOException {
        DiskCounters sum = DiskCounters.ZERO;
        for (ServerProcess process : processes) sum = sum.plus(process.diskCounters());
        return sum;
    }

    /** Ends all processes, not gently, as their data is removed. */
    @Override
    public void close() throws IOException {
        for (ServerProcess process : processes) process.kill();
        ServerProcess.deleteRecursively(directory);
    }
}
