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
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/**
 * A cluster of one or more members that run the same server binary, each with its own process and
 * data directory.
 */
public final class ServerCluster implements AutoCloseable {
    private final BenchmarkOptions.Server server;
    private final List<String> commandPrefix;
    private final List<String> flags;
    private final Path directory;
    private final List<ServerProcess.Member> members;
    private final List<ServerProcess> processes = new CopyOnWriteArrayList<>();
    private final int initialMembers;

    /** Bootstraps a cluster and waits until every member is ready. */
    public ServerCluster(BenchmarkOptions options, BenchmarkOptions.Server server)
            throws IOException {
        this(options, server, List.of(), options.members(), options.members());
    }

    /**
     * Bootstraps a cluster with ports reserved for later members.
     *
     * @param commandPrefix arguments that precede the server binary on the command line
     * @param totalMembers the number of members to reserve ports for
     * @param initialMembers the number of initial members; the rest may be added later
     */
    public ServerCluster(
            BenchmarkOptions options,
            BenchmarkOptions.Server server,
            List<String> commandPrefix,
            int totalMembers,
            int initialMembers)
            throws IOException {
        this(
                options,
                server,
                commandPrefix,
                options.serverFlags(),
                ServerProcess.Member.allocate(totalMembers),
                initialMembers);
    }

    private ServerCluster(
            BenchmarkOptions options,
            BenchmarkOptions.Server server,
            List<String> commandPrefix,
            List<String> flags,
            List<ServerProcess.Member> members,
            int initialMembers)
            throws IOException {
        this.server = server;
        this.commandPrefix = commandPrefix;
        this.flags = flags;
        this.directory = Files.createTempDirectory(options.directory(), "benchmark-");
        this.members = members;
        this.initialMembers = initialMembers;
        try {
            for (int i = 0; i < initialMembers; i++) processes.add(startMember(i));
            for (ServerProcess process : processes) process.awaitReady();
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /** Bootstraps a cluster whose members have these flags in addition to the configured ones. */
    public static ServerCluster withFlags(
            BenchmarkOptions options, BenchmarkOptions.Server server, List<String> extraFlags)
            throws IOException {
        List<String> flags = new ArrayList<>(extraFlags);
        flags.addAll(options.serverFlags());
        List<ServerProcess.Member> members = ServerProcess.Member.allocate(options.members());
        return new ServerCluster(options, server, List.of(), flags, members, members.size());
    }

    /**
     * Bootstraps a cluster that requires mutual TLS. The methods of this class that send requests
     * cannot be used with it.
     */
    public static ServerCluster withMutualTls(
            BenchmarkOptions options, BenchmarkOptions.Server server, SelfSignedCertificate tls)
            throws IOException {
        return withTls(options, server, "https", tls.serverFlags("--", "--peer-"));
    }

    /**
     * Bootstraps a cluster that requires mutual TLS from peers, and serves clients in plaintext.
     */
    public static ServerCluster withPeerTls(
            BenchmarkOptions options, BenchmarkOptions.Server server, SelfSignedCertificate tls)
            throws IOException {
        return withTls(options, server, "http", tls.serverFlags("--peer-"));
    }

    private static ServerCluster withTls(
            BenchmarkOptions options,
            BenchmarkOptions.Server server,
            String clientScheme,
            List<String> tlsFlags)
            throws IOException {
        List<String> flags = new ArrayList<>(tlsFlags);
        flags.addAll(options.serverFlags());
        List<ServerProcess.Member> members =
                ServerProcess.Member.allocate(options.members(), clientScheme, "https");
        return new ServerCluster(options, server, List.of(), flags, members, members.size());
    }

    private ServerProcess startMember(int index) throws IOException {
        boolean joinsExistingCluster = index >= initialMembers;
        String initialCluster =
                members.subList(0, joinsExistingCluster ? index + 1 : initialMembers).stream()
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
                joinsExistingCluster,
                memberDirectory);
    }

    public ServerProcess.Member member(int index) {
        return members.get(index);
    }

    /** Starts the process of the member that was just added to the cluster. */
    public ServerProcess startAddedMember() throws IOException {
        ServerProcess process = startMember(processes.size());
        processes.add(process);
        return process;
    }

    /** Restarts a member whose process has exited, and waits until it is ready. */
    public void restart(int index) throws IOException {
        processes.set(index, startMember(index));
        processes.get(index).awaitReady();
    }

    /** Kills all members with SIGKILL, starts them again, and waits until they are ready. */
    public void killAndRestartAll() throws IOException {
        for (ServerProcess process : processes) process.kill();
        for (int i = 0; i < processes.size(); i++) processes.set(i, startMember(i));
        for (ServerProcess process : processes) process.awaitReady();
    }

    /** Returns the number of members that have been started. */
    public int size() {
        return processes.size();
    }

    public boolean allAlive() {
        return processes.stream().allMatch(ServerProcess::isAlive);
    }

    public ServerProcess process(int index) {
        return processes.get(index);
    }

    /**
     * Waits for a leader and opens gRPC connections to the members selected by {@code --target}.
     */
    public GrpcConnections connect(BenchmarkOptions options, int connections) throws IOException {
        return new GrpcConnections(targetPorts(options), connections);
    }

    /** Like {@link #connect}, but opens HTTP/1.1 connections to the JSON gateway. */
    public JsonConnections connectJson(BenchmarkOptions options, int connections)
            throws IOException {
        return new JsonConnections(targetPorts(options), connections);
    }

    /**
     * Waits for a leader and returns the client ports of the members selected by {@code --target}.
     */
    public List<Integer> targetPorts(BenchmarkOptions options) throws IOException {
        int leader = awaitLeader();
        if (options.target() == BenchmarkOptions.Target.LEADER) {
            return List.of(members.get(leader).clientPort());
        }
        return members.subList(0, processes.size()).stream()
                .map(ServerProcess.Member::clientPort)
                .toList();
    }

    /** Waits until a member reports itself as the leader, and returns its index. */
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

    /** Returns the total CPU time of all members. */
    public long cpuNanos() throws IOException {
        long sum = 0;
        for (ServerProcess process : processes) sum += process.cpuNanos();
        return sum;
    }

    /** Returns the total resident memory of all members. */
    public long residentBytes() throws IOException {
        long sum = 0;
        for (ServerProcess process : processes) sum += process.residentBytes();
        return sum;
    }

    /** Returns the sum of the members' peak resident memory. */
    public long peakResidentBytes() throws IOException {
        long sum = 0;
        for (ServerProcess process : processes) sum += process.peakResidentBytes();
        return sum;
    }

    /** Returns the total number of bytes that the members have written to storage. */
    public long writtenBytes() throws IOException {
        long sum = 0;
        for (ServerProcess process : processes) sum += process.writtenBytes();
        return sum;
    }

    public DiskCounters diskCounters() throws IOException {
        DiskCounters sum = DiskCounters.ZERO;
        for (ServerProcess process : processes) sum = sum.plus(process.diskCounters());
        return sum;
    }

    /** Kills all processes and deletes their data directories. */
    @Override
    public void close() throws IOException {
        for (ServerProcess process : processes) process.kill();
        ServerProcess.deleteRecursively(directory);
    }
}
