package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.cluster.ProductionCluster;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.PeerNetwork;
import io.quorate.e2e.framework.Processes;
import io.quorate.testing.Certificates;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * A {@link ProductionCluster} of Quorate or etcd, with the clients of {@code
 * src/test/go/workload.go}, that goes through one {@link Fault} after another. For each, call
 * {@link #startClients}, {@link #inject}, {@link #heal} and {@link #stopClients}. Not thread-safe.
 */
final class FaultTarget implements AutoCloseable {
    /** Enough keys for a revision that is larger than the buffers between the store and watches. */
    private static final int BULK_KEYS = Integer.getInteger("faults.keys", 50_000);

    private static final String STUTTER_SCRIPT =
            "while kill -STOP $1 && sleep 1.2 && kill -CONT $1; do sleep 0.3; done";

    private final Certificates certificates;
    private final PeerNetwork network = new PeerNetwork();
    private final List<Member> members = new ArrayList<>();
    private final ProductionCluster cluster;
    private final Duration startupTime;
    private int faultCount;

    // The state of the current fault.
    private Fault fault;
    private Member leader;
    private List<Member> victims;
    private long initialTerm;
    private Process clients;
    private Process stutter;
    private List<String> observations;
    private Thread outputReader;
    private volatile CompletableFuture<Void> probed;
    private CompletableFuture<Duration> recovered;

    /** Starts three members, each with its own faulty disk and behind its own proxy. */
    FaultTarget(Members factory, Path server, Certificates certificates, String... flags)
            throws IOException {
        this(factory, server, certificates, 3, flags);
    }

    /** Starts that many members. */
    FaultTarget(Members factory, Path server, Certificates certificates, int size, String... flags)
            throws IOException {
        this.certificates = certificates;
        DiskFaults disks = new DiskFaults(factory);
        long start = System.nanoTime();
        this.cluster =
                new ProductionCluster(
                        factory,
                        server,
                        certificates,
                        size,
                        member -> configure(member, disks).addFlags(flags));
        this.startupTime = Duration.ofNanos(System.nanoTime() - start);
    }

    /** Returns how long the cluster took to start. */
    Duration startupTime() {
        return startupTime;
    }

    /** Delays the links unequally, and describes the delays; see {@link PeerNetwork#delayLinks}. */
    String delayLinks(long seed) {
        return network.delayLinks(seed);
    }

    /** Routes the peer traffic and the sync calls of a member through the fault injectors. */
    private Member configure(Member member, DiskFaults disks) {
        network.add(member);
        disks.intercept(member);
        // The Go client authenticates again for every stream.
        member.addFlags(Member.SHORT_TIMEOUT_FLAG, "--bcrypt-cost=4");
        members.add(member);
        return member;
    }

    /** Starts new clients for a fault, and waits until their load is running. */
    void startClients(Fault nextFault, long seed) throws IOException {
        fault = nextFault;
        startClients(fault == Fault.DELETE_AND_COMPACT ? BULK_KEYS : 0, seed);
    }

    /** Starts new clients, which first create that many keys, and waits for their load. */
    void startClients(int bulkKeys, long seed) throws IOException {
        clients =
                new ProcessBuilder(
                                Binaries.faultWorkload().toString(),
                                "-endpoints=" + endpoints(members, ","),
                                "-ca=" + certificates.ca(),
                                "-certificates=" + Path.of(certificates.ca()).getParent(),
                                "-prefix=/" + ++faultCount + "/",
                                "-keys=" + bulkKeys,
                                "-seed=" + Long.toUnsignedString(seed))
                        .redirectErrorStream(true)
                        .start();
        String firstLine = clients.inputReader().readLine();
        observations = new ArrayList<>();
        probed = new CompletableFuture<>();
        outputReader = Thread.ofPlatform().daemon().start(this::readOutput);
        assertEquals("ready", firstLine);
        leader = cluster.awaitLeader();
        initialTerm = cluster.term(leader);
    }

    /** Collects the output of the clients until they exit. */
    private void readOutput() {
        clients.inputReader()
                .lines()
                .forEach(line -> {
                    if (line.equals("recovered")) probed.complete(null);
                    else observations.add(line);
                });
        probed.completeExceptionally(new IOException("the clients exited: " + observations));
    }

    /** Injects the fault, which lasts until {@link #heal}. */
    void inject() throws IOException {
        long start = System.nanoTime();
        Member victim = fault.target == Fault.Target.LEADER ? leader : nearestFollower();
        victims = fault.target == Fault.Target.ALL ? members : List.of(victim);
        CompletableFuture<?> victimReacted = CompletableFuture.completedFuture(null);
        switch (fault.kind) {
            case KILL -> kill(victim);
            case KILL_WITH_SLOW_PEERS -> {
                for (Member peer : others(victim)) Files.createFile(diskFault(peer));
                kill(victim);
            }
            case PAUSE -> victim.pause();
            case STUTTER ->
                    stutter =
                            new ProcessBuilder("sh", "-c", STUTTER_SCRIPT, "sh", "" + victim.pid())
                                    .start();
            case ABANDON_CALLS -> abandonCalls(victim);
            case ISOLATE -> network.isolate(victim);
            case CUT_LEADER_LINK -> network.partition(victim, leader);
            case STALL_DISK, SLOW_DISK, FILL_DISK -> {
                for (Member member : victims) Files.createFile(diskFault(member));
            }
            case FAIL_FSYNC -> {
                network.proxy(victim).refuse();
                // A member that cannot sync must exit, which ends the wait for a log line.
                victimReacted = victim.whenReady().exceptionally(exited -> "");
                Files.createFile(diskFault(victim));
            }
            case LOSE_VOLUME -> {
                kill(victim);
                Members.deleteRecursively(victim.dataDir());
                // The member must either serve again or exit.
                victimReacted = victim.whenReady().exceptionally(exited -> "");
                network.proxy(victim).listen();
                victim.addFlags("--initial-cluster-state=existing").launch();
            }
            case DELETE_AND_COMPACT -> send("delete");
        }
        send(
                "probe "
                        + endpoints(
                                fault.target == Fault.Target.ALL ? members : others(victim), " "));
        recovered =
                CompletableFuture.allOf(probed, victimReacted)
                        .thenApply(done -> Duration.ofNanos(System.nanoTime() - start));
    }

    /** Isolates the leader until its clients have given up and written through its successor. */
    private void abandonCalls(Member victim) throws IOException {
        network.isolate(victim);
        send("abandon " + victim.endpoint() + " " + nearestFollower().endpoint());
        probed.join();
        probed = new CompletableFuture<>();
        network.heal();
    }

    /**
     * Returns a future for the time from the injection until the other members served writes and
     * granted, renewed and expired leases. Cancel it to stop waiting.
     */
    CompletableFuture<Duration> recovered() {
        return recovered;
    }

    /** Ends the fault as an operator would, and waits until all members agree on a leader. */
    void heal() throws IOException {
        for (Member victim : victims) {
            switch (fault.kind) {
                case KILL -> restart(victim);
                case KILL_WITH_SLOW_PEERS -> {
                    for (Member peer : others(victim)) repairDisk(peer);
                    restart(victim);
                }
                case PAUSE -> victim.resume();
                case STUTTER -> {
                    assertTrue(stutter.isAlive(), "the stutter has ended early");
                    stutter.destroyForcibly().onExit().join();
                    victim.resume();
                }
                case ABANDON_CALLS -> {}
                case ISOLATE, CUT_LEADER_LINK -> network.heal();
                case STALL_DISK, SLOW_DISK -> repairDisk(victim);
                case FILL_DISK -> {
                    repairDisk(victim);
                    // etcd has exited.
                    if (!victim.isAlive()) victim.start();
                }
                case FAIL_FSYNC -> {
                    victim.kill();
                    repairDisk(victim);
                    restart(victim);
                }
                case LOSE_VOLUME -> {
                    kill(victim);
                    if (Files.exists(victim.dataDir())) Members.deleteRecursively(victim.dataDir());
                    cluster.replace(victim);
                    restart(victim);
                }
                case DELETE_AND_COMPACT -> {}
            }
        }
        cluster.awaitLeader();
    }

    /** Returns the members, in the order of their names. */
    List<Member> members() {
        return members;
    }

    /**
     * Stops a member with SIGTERM and starts another program on its data. Returns when writes and
     * leases work through all members.
     */
    void restartWith(Member member, Path server) throws IOException {
        long start = System.nanoTime();
        member.stop();
        member.withExecutable(server).start();
        probed = new CompletableFuture<>();
        send("probe " + endpoints(members, " "));
        probed.join();
        recovered = CompletableFuture.completedFuture(Duration.ofNanos(System.nanoTime() - start));
    }

    /** Stops the load, and waits for the final checks of the clients. */
    void stopClients() throws IOException, InterruptedException {
        clients.outputWriter().close();
        outputReader.join();
        assertEquals(0, clients.waitFor(), () -> String.join("\n", observations));
    }

    /** Returns what the stopped clients observed. */
    FaultOutcome outcome() {
        return new FaultOutcome(
                observations,
                recovered.isCancelled() ? Optional.empty() : Optional.of(recovered.join()),
                cluster.term(cluster.awaitLeader()) - initialTerm);
    }

    /** Sends SIGKILL. The peers then get refused connections, as they would without a proxy. */
    private void kill(Member member) {
        network.proxy(member).refuse();
        member.kill();
    }

    /** Starts a member whose proxy refuses connections, and waits until it is ready. */
    private void restart(Member member) {
        network.proxy(member).listen();
        member.start();
    }

    /** Returns the file that activates the current fault; see {@code disk-faults.c}. */
    private Path diskFault(Member member) {
        return member.directory()
                .resolve(
                        switch (fault.kind) {
                            case STALL_DISK -> "stall";
                            case FAIL_FSYNC -> "fail";
                            case FILL_DISK -> "full";
                            default -> "slow";
                        });
    }

    /** Ends a disk fault, which must have had an effect. */
    private void repairDisk(Member member) throws IOException {
        assertNotEquals(0, Files.size(diskFault(member)), "no call was intercepted");
        Files.delete(diskFault(member));
    }

    /** Sends a command to the clients. */
    private void send(String command) throws IOException {
        clients.outputWriter().append(command).append('\n').flush();
    }

    /** Returns the follower whose acknowledgements normally complete the leader's quorum. */
    private Member nearestFollower() {
        return network.peersByDelay(leader).getFirst();
    }

    /** Returns all members but one. */
    private List<Member> others(Member excluded) {
        return members.stream().filter(member -> member != excluded).toList();
    }

    /** Joins client URLs. */
    private static String endpoints(List<Member> members, String delimiter) {
        return members.stream().map(Member::endpoint).collect(Collectors.joining(delimiter));
    }

    /** Stops the clients and the proxies; {@link Members} stops the servers. */
    @Override
    public void close() {
        if (clients != null) Processes.kill(clients);
        if (stutter != null) Processes.kill(stutter);
        cluster.close();
        network.close();
    }
}
