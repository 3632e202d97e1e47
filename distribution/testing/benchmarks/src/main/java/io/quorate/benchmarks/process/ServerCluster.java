package io.quorate.benchmarks.process;

import io.quorate.api.proto.StatusResponse;
import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.Loopback;
import io.quorate.benchmarks.client.Rpcs;
import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.timing.Sleep;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A cluster of one or more members that run the same server binary, each with its own process and
 * data directory.
 */
public final class ServerCluster implements AutoCloseable {
    private final BenchmarkOptions.Server server;
    private final List<String> flags;
    private final Path directory;
    private final List<ServerProcess.Member> members;
    private final List<ServerProcess> processes = new CopyOnWriteArrayList<>();

    /** A statistic of one process. */
    @FunctionalInterface
    public interface Statistic {
        long of(ProcessStats process) throws IOException;
    }

    /** Bootstraps a cluster and waits until every member is ready. */
    private ServerCluster(
            BenchmarkOptions options,
            BenchmarkOptions.Server server,
            String clientScheme,
            String peerScheme,
            List<String> tlsFlags)
            throws IOException {
        this.server = server;
        flags = Stream.concat(tlsFlags.stream(), options.serverFlags(server).stream()).toList();
        directory = Files.createTempDirectory(options.directory(), "benchmark-");
        members = ServerProcess.Member.allocate(options.members(), clientScheme, peerScheme);
        try {
            for (int i = 0; i < members.size(); i++) processes.add(startMember(i));
            for (ServerProcess process : processes) process.awaitReady();
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /** Bootstraps a cluster without TLS. */
    public static ServerCluster plaintext(BenchmarkOptions options, BenchmarkOptions.Server server)
            throws IOException {
        return new ServerCluster(options, server, "http", "http", List.of());
    }

    /**
     * Bootstraps a cluster that requires mutual TLS. The methods of this class that send requests
     * cannot be used with it.
     */
    public static ServerCluster withMutualTls(
            BenchmarkOptions options, BenchmarkOptions.Server server, SelfSignedCertificate tls)
            throws IOException {
        return new ServerCluster(
                options, server, "https", "https", tls.serverFlags("--", "--peer-"));
    }

    /**
     * Bootstraps a cluster that requires mutual TLS from peers, and serves clients in plaintext.
     */
    public static ServerCluster withPeerTls(
            BenchmarkOptions options, BenchmarkOptions.Server server, SelfSignedCertificate tls)
            throws IOException {
        return new ServerCluster(options, server, "http", "https", tls.serverFlags("--peer-"));
    }

    /** Like {@link #withPeerTls}, and serves clients with TLS but without client certificates. */
    public static ServerCluster withTls(
            BenchmarkOptions options, BenchmarkOptions.Server server, SelfSignedCertificate tls)
            throws IOException {
        Loopback.trust(tls.certificate());
        List<String> flags = tls.serverFlags("--peer-");
        flags.addAll(List.of("--cert-file=" + tls.certificate(), "--key-file=" + tls.key()));
        return new ServerCluster(options, server, "https", "https", flags);
    }

    private ServerProcess startMember(int index) throws IOException {
        String initialCluster =
                members.stream()
                        .map(member -> member.name() + "=" + member.peerUrl())
                        .collect(Collectors.joining(","));
        ServerProcess.Member member = members.get(index);
        Path memberDirectory = Files.createDirectories(directory.resolve(member.name()));
        return new ServerProcess(server, flags, member, initialCluster, memberDirectory);
    }

    public ServerProcess.Member member(int index) {
        return members.get(index);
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
    public GrpcConnections connect(BenchmarkOptions.Target target, int connections)
            throws IOException {
        ServerProcess.Member leader = members.get(awaitLeader());
        List<ServerProcess.Member> targets =
                target == BenchmarkOptions.Target.LEADER ? List.of(leader) : members;
        return new GrpcConnections(
                targets.stream().map(ServerProcess.Member::clientPort).toList(), connections);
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

    /** Returns the sum of a statistic over all members. */
    public long sum(Statistic statistic) throws IOException {
        long sum = 0;
        for (ServerProcess process : processes) sum += statistic.of(process.stats());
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
