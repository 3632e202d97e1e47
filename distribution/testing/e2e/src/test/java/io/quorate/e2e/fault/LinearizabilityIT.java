package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.proto.HashKVResponse;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.FaultInjectingCluster;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.history.ListClient;
import io.quorate.e2e.framework.history.RegisterClient;
import io.quorate.e2e.framework.history.WatchClient;
import io.quorate.engine.checker.LinearizabilityChecker;
import io.quorate.engine.checker.ListAppendModel;
import io.quorate.engine.checker.Operation;
import io.quorate.engine.checker.RegisterModel;
import io.quorate.engine.checker.RegisterModel.Input;
import io.quorate.engine.checker.RegisterModel.Output;
import io.quorate.engine.checker.WatchValidator.Change;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Runs clients against three members that are killed, paused, partitioned, stalled and replaced.
 * The recorded history must be strictly serializable, and all members must end with the same state.
 *
 * <p>{@code -Dhistory.seconds=600} makes a long run, and {@code -Dseed=N} repeats the faults,
 * though not their exact timing. {@code -Dhistory.faults=KILL,PAUSE} restricts the faults. {@code
 * -Dhistory.storage=file,xodus,memory} and {@code -Dhistory.transport=http2} select the plugins,
 * and {@code -Dhistory.delay=true} delays the links between the members. These otherwise depend on
 * the seed.
 */
@Tag("ci")
final class LinearizabilityIT {
    private static final int SECONDS = Integer.getInteger("history.seconds", 20);
    private static final long SEED = Long.getLong("seed", System.nanoTime());
    private static final List<Fault> FAULTS = configuredFaults();
    private static final int REGISTER_CLIENTS = 6;
    private static final int LIST_CLIENTS = 3;
    private static final long RECOVERY_SECONDS = 90;

    /** At most one in-memory member: killing two together would lose a majority's data. */
    private static final List<String> STORAGE_COMBINATIONS =
            List.of(
                    "file,xodus,memory",
                    "file,file,file",
                    "xodus,file,xodus",
                    "memory,file,file",
                    "xodus,xodus,xodus");

    private static final String STORAGE =
            System.getProperty("history.storage", pick(STORAGE_COMBINATIONS, SEED));
    private static final String TRANSPORT =
            System.getProperty("history.transport", pick(List.of("tcp", "http2"), SEED / 5));
    private static final boolean DELAY =
            Boolean.parseBoolean(
                    System.getProperty("history.delay", pick(List.of("false", "true"), SEED / 10)));
    private static final String LAST_KEY = "z/end";

    private enum Fault {
        KILL,
        KILL_LEADER,
        KILL_TWO,
        PAUSE_LEADER,
        PAUSE,
        ISOLATE_LEADER,
        ISOLATE,
        WITHHOLD_ACKS,
        REPLACE
    }

    private static String pick(List<String> choices, long number) {
        return choices.get((int) Math.floorMod(number, (long) choices.size()));
    }

    private static List<Fault> configuredFaults() {
        String names = System.getProperty("history.faults", "");
        if (names.isEmpty()) {
            return List.of(Fault.values());
        }
        return List.of(names.split(",")).stream().map(Fault::valueOf).toList();
    }

    @RegisterExtension final Members members = Members.perTest();

    private final Random random = new Random(SEED);
    private final CountDownLatch stopSignal = new CountDownLatch(1);
    private final AtomicLong operationCount = new AtomicLong();
    private final List<RegisterClient> registerClients = new ArrayList<>();
    private final List<ListClient> listClients = new ArrayList<>();
    private final List<WatchClient> watches = new ArrayList<>();
    private final List<Client> clients = new ArrayList<>();
    private final List<Thread> workers = new ArrayList<>();
    private final List<Thread> watchThreads = new ArrayList<>();
    private final Map<Fault, Integer> faultCounts = new TreeMap<>();

    @Test
    @Tag("T12")
    @Tag("T15")
    @Tag("T19")
    @Tag("T20")
    @Tag("T23")
    @Tag("T24")
    void historyIsStrictlySerializableUnderFaults() throws Exception {
        checkHistory(DELAY);
    }

    @Test
    @Tag("nightly")
    void historyIsStrictlySerializableOnDelayedLinks() throws Exception {
        checkHistory(true);
    }

    private void checkHistory(boolean delay) throws Exception {
        System.out.printf(
                "history test: -Dseed=%d -Dhistory.seconds=%d -Dhistory.storage=%s"
                        + " -Dhistory.transport=%s -Dhistory.delay=%b%n",
                SEED, SECONDS, STORAGE, TRANSPORT, delay);
        List<String> storage = List.of(STORAGE.split(","));
        DiskFaults disks = new DiskFaults(members);
        try (FaultInjectingCluster cluster =
                new FaultInjectingCluster(members, TRANSPORT, storage, disks::intercept)) {
            if (delay) {
                System.out.println("history test: one-way delays " + cluster.delayLinks(SEED));
            }
            startClients(cluster);
            // The checks need completed operations, however slowly the cluster recovers.
            Cluster.await(() -> operationCount.get() >= 500, () -> "; seed " + SEED);
            injectFaults(cluster);
            recoverAndStop(cluster);
            checkRegisters();
            checkLists();
            checkWatches();
            assertSameHashes(cluster);
        } finally {
            stopSignal.countDown();
            clients.forEach(Client::close);
        }
    }

    private void startClients(FaultInjectingCluster cluster) {
        int number = 0;
        for (int i = 0; i < REGISTER_CLIENTS; i++) {
            // Half of the clients are pinned to one member, to observe it while it is partitioned.
            RegisterClient client =
                    new RegisterClient(++number, connect(cluster, i), new Random(SEED + number));
            registerClients.add(client);
            workers.add(Thread.ofVirtual().start(() -> runUntilStopped(client::runOperation)));
        }
        for (int i = 0; i < LIST_CLIENTS; i++) {
            ListClient client =
                    new ListClient(++number, connect(cluster, i), new Random(SEED + number));
            listClients.add(client);
            workers.add(Thread.ofVirtual().start(() -> runUntilStopped(client::runOperation)));
        }
        List<Client> pinnedClients =
                cluster.nodes().stream().map(FaultInjectingCluster.Node::client).toList();
        clients.addAll(pinnedClients);
        for (Client client : pinnedClients) {
            for (Client other : pinnedClients) {
                if (other != client) startReadAfterWrite(client, other);
            }
            WatchClient watch = new WatchClient(client, LAST_KEY);
            watches.add(watch);
            watchThreads.add(Thread.ofVirtual().start(watch));
        }
    }

    /**
     * Writes through one member, and reads on another as soon as each write is acknowledged. The
     * key has no other writer, so no concurrent write can make a stale value legal.
     */
    private void startReadAfterWrite(Client writeClient, Client readClient) {
        int number = registerClients.size() + listClients.size() + 1;
        var writer = new RegisterClient(number, writeClient, new Random(SEED));
        var reader = new RegisterClient(number + 1, readClient, new Random(SEED));
        registerClients.addAll(List.of(writer, reader));
        String key = "w/" + number;
        Runnable action =
                () -> {
                    if (writer.tryWrite(key)) reader.tryRead(key);
                };
        workers.add(Thread.ofVirtual().start(() -> runUntilStopped(action)));
    }

    private Client connect(FaultInjectingCluster cluster, int i) {
        Client client =
                i % 2 == 0
                        ? cluster.client()
                        : cluster.nodes().get(i / 2 % cluster.nodes().size()).client();
        clients.add(client);
        return client;
    }

    private void runUntilStopped(Runnable action) {
        Random delayRandom = new Random();
        while (!sleepUnlessStopped(delayRandom.nextInt(12))) {
            action.run();
            operationCount.incrementAndGet();
        }
    }

    /** Waits for the given time, and returns true if the test was stopped meanwhile. */
    private boolean sleepUnlessStopped(long millis) {
        try {
            return stopSignal.await(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    // ---- fault injection

    private void injectFaults(FaultInjectingCluster cluster) throws IOException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
        int faultIndex = random.nextInt(FAULTS.size());
        while (System.nanoTime() - deadline < 0) {
            sleepUnlessStopped(300 + random.nextInt(1500));
            replaceMissingMembers(cluster);
            Fault fault = FAULTS.get(faultIndex++ % FAULTS.size());
            faultCounts.merge(fault, 1, Integer::sum);
            inject(cluster, fault);
        }
    }

    private void inject(FaultInjectingCluster cluster, Fault fault) throws IOException {
        List<FaultInjectingCluster.Node> nodes = cluster.nodes();
        FaultInjectingCluster.Node randomNode = nodes.get(random.nextInt(nodes.size()));
        FaultInjectingCluster.Node leader = cluster.leader().orElse(randomNode);
        switch (fault) {
            case KILL -> kill(cluster, List.of(randomNode));
            case KILL_LEADER -> kill(cluster, List.of(leader));
            case KILL_TWO -> kill(cluster, pickTwoRestartable(nodes, randomNode));
            case PAUSE -> pause(randomNode);
            case PAUSE_LEADER -> pause(leader);
            case ISOLATE -> isolate(cluster, randomNode);
            case ISOLATE_LEADER -> isolate(cluster, leader);
            case WITHHOLD_ACKS -> withholdAcks(cluster, leader);
            case REPLACE -> replace(cluster, randomNode);
        }
    }

    /**
     * Completes a replacement whose removal succeeded but whose addition failed or timed out.
     * Otherwise a long run would continue with only two members.
     */
    private void replaceMissingMembers(FaultInjectingCluster cluster) {
        for (FaultInjectingCluster.Node node : cluster.nodes()) {
            boolean lostData = !node.isAlive() && node.needsReplacement();
            if (lostData || !isMember(cluster, node).orElse(true)) {
                cluster.tryReplace(node);
            }
        }
    }

    /**
     * Returns two members that keep their data. Losing one member's data while another is down
     * would leave no majority.
     */
    private static List<FaultInjectingCluster.Node> pickTwoRestartable(
            List<FaultInjectingCluster.Node> nodes, FaultInjectingCluster.Node randomNode) {
        FaultInjectingCluster.Node sparedNode =
                nodes.stream()
                        .filter(FaultInjectingCluster.Node::needsReplacement)
                        .findFirst()
                        .orElse(randomNode);
        return nodes.stream().filter(node -> node != sparedNode).toList();
    }

    /**
     * Returns whether a member can be killed safely. A member without persistent storage loses the
     * entries that it acknowledged, so it may be killed only while all members are up; otherwise a
     * majority could lose committed entries.
     */
    private boolean isSafeToKill(FaultInjectingCluster cluster, FaultInjectingCluster.Node victim) {
        return !victim.needsReplacement() || cluster.nodes().stream().allMatch(this::acceptsWrites);
    }

    private void kill(FaultInjectingCluster cluster, List<FaultInjectingCluster.Node> candidates) {
        List<FaultInjectingCluster.Node> victims =
                candidates.stream().filter(victim -> isSafeToKill(cluster, victim)).toList();
        victims.forEach(FaultInjectingCluster.Node::kill);
        sleepUnlessStopped(random.nextInt(1500));
        victims.forEach(victim -> restartOrReplace(cluster, victim));
        // Long enough for most members to recover before the next fault, and short enough that some
        // do not.
        sleepUnlessStopped(2500);
    }

    /** Restarts a member on its data or, as an operator would, replaces it if it has none. */
    private void restartOrReplace(FaultInjectingCluster cluster, FaultInjectingCluster.Node node) {
        if (!node.needsReplacement()) node.start();
        else cluster.tryReplace(node);
    }

    private void pause(FaultInjectingCluster.Node victim) {
        victim.pause();
        sleepUnlessStopped(500 + random.nextInt(3500));
        victim.resume();
    }

    private void isolate(FaultInjectingCluster cluster, FaultInjectingCluster.Node victim) {
        cluster.isolate(victim);
        sleepUnlessStopped(500 + random.nextInt(4000));
        cluster.heal();
    }

    /**
     * Keeps the leader from learning that entries are committed, while it can still confirm reads.
     * One follower answers heartbeats, but its disk stalls. The other stores entries, but its
     * messages to the leader are repeatedly held back.
     */
    private void withholdAcks(FaultInjectingCluster cluster, FaultInjectingCluster.Node leader)
            throws IOException {
        List<FaultInjectingCluster.Node> followers = cluster.peersByDelay(leader);
        Path stall = Files.createFile(followers.getFirst().process().directory().resolve("stall"));
        for (int i = 0; i < 6; i++) {
            sleepUnlessStopped(100 + random.nextInt(200));
            cluster.block(followers.getLast(), leader);
            sleepUnlessStopped(400);
            cluster.heal();
        }
        Files.delete(stall);
    }

    private void replace(FaultInjectingCluster cluster, FaultInjectingCluster.Node victim) {
        // The cluster correctly rejects the change while another member is down.
        if (isSafeToKill(cluster, victim) && cluster.tryReplace(victim)) {
            sleepUnlessStopped(3000);
        }
    }

    // ---- recovery

    private void recoverAndStop(FaultInjectingCluster cluster) throws InterruptedException {
        cluster.heal();
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(RECOVERY_SECONDS);
        while (!restoreMembers(cluster)) {
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("the cluster did not recover; seed " + SEED);
            }
            sleepUnlessStopped(500);
        }
        stopSignal.countDown();
        for (Thread worker : workers) {
            worker.join();
        }
        for (RegisterClient client : registerClients) {
            for (String key : List.copyOf(client.histories().keySet())) {
                retry(() -> client.read(key));
            }
        }
        try (Client client = cluster.client()) {
            retry(() -> client.kv().put(LAST_KEY, ""));
        }
        for (Thread watcher : watchThreads) {
            watcher.join(TimeUnit.SECONDS.toMillis(RECOVERY_SECONDS));
            assertFalse(watcher.isAlive(), "a watch did not receive the last key; seed " + SEED);
        }
    }

    /** Retries a request, which may fail while a member is still recovering. */
    private <T> T retry(Supplier<T> attempt) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(RECOVERY_SECONDS);
        while (true) {
            try {
                return attempt.get();
            } catch (StatusRuntimeException e) {
                if (System.nanoTime() - deadline > 0) {
                    throw new AssertionError("the cluster did not recover; seed " + SEED, e);
                }
            }
        }
    }

    /**
     * Restarts or replaces the members that are down, and returns true if all members accept
     * writes.
     */
    private boolean restoreMembers(FaultInjectingCluster cluster) {
        boolean allRunning = true;
        for (FaultInjectingCluster.Node node : cluster.nodes()) {
            if (!node.isAlive()) {
                allRunning = false;
                if (node.needsReplacement() || !isMember(cluster, node).orElse(true)) {
                    cluster.tryReplace(node);
                } else {
                    node.start();
                    sleepUnlessStopped(1500);
                }
            }
        }
        return allRunning && cluster.nodes().stream().allMatch(this::acceptsWrites);
    }

    private static Optional<Boolean> isMember(
            FaultInjectingCluster cluster, FaultInjectingCluster.Node node) {
        try (Client client = cluster.client()) {
            return Optional.of(
                    client.cluster().list(true).getMembersList().stream()
                            .anyMatch(m -> m.getPeerURLsList().contains(node.peerUrl())));
        } catch (StatusRuntimeException e) {
            return Optional.empty();
        }
    }

    private boolean acceptsWrites(FaultInjectingCluster.Node node) {
        try (Client client = node.client()) {
            client.kv().put("z/alive", node.name);
            return true;
        } catch (StatusRuntimeException e) {
            return false;
        }
    }

    // ---- verification

    private void checkRegisters() {
        Map<String, List<Operation<Input, Output>>> histories = new TreeMap<>();
        for (RegisterClient client : registerClients) {
            client.histories()
                    .forEach((key, history) ->
                            histories.computeIfAbsent(key, k -> new ArrayList<>()).addAll(history));
        }
        long completed = 0;
        long total = 0;
        for (Map.Entry<String, List<Operation<Input, Output>>> entry : histories.entrySet()) {
            List<Operation<Input, Output>> history = RegisterModel.prune(entry.getValue());
            completed += history.stream().filter(Operation::hasKnownOutcome).count();
            total += entry.getValue().size();
            var failure = LinearizabilityChecker.check(new RegisterModel(), history);
            assertTrue(
                    failure.isEmpty(),
                    () -> "seed " + SEED + ", " + entry.getKey() + ": " + failure.get());
            assertInjectedStaleReadIsDetected(history);
        }
        System.out.printf(
                "history test: %d operations on registers, %d completed; %s%n",
                total, completed, faultCounts);
        assertTrue(completed > 100, "too few completed operations for a meaningful check");
    }

    /** Validates the checker: it must detect a stale read injected into this same history. */
    private static void assertInjectedStaleReadIsDetected(List<Operation<Input, Output>> history) {
        Set<String> values = new HashSet<>();
        for (Operation<Input, Output> operation : history) {
            if (operation.hasKnownOutcome() && operation.output().value() != null) {
                values.add(operation.output().value());
            }
        }
        Operation<Input, Output> lastRead = null;
        for (Operation<Input, Output> operation : history) {
            boolean isCompletedRead =
                    operation.input() instanceof RegisterModel.Read && operation.hasKnownOutcome();
            if (isCompletedRead
                    && (lastRead == null || operation.returnTime() > lastRead.returnTime())) {
                lastRead = operation;
            }
        }
        Operation<Input, Output> target = Objects.requireNonNull(lastRead);
        values.remove(target.output().value());
        if (values.isEmpty()) {
            return;
        }
        // The final reads of all clients returned the same value, so any other value is stale.
        List<Operation<Input, Output>> tamperedHistory = new ArrayList<>(history);
        tamperedHistory.remove(target);
        tamperedHistory.add(
                new Operation<>(
                        target.client(),
                        target.input(),
                        Output.observed(values.iterator().next()),
                        target.callTime(),
                        target.returnTime()));
        assertTrue(
                LinearizabilityChecker.check(new RegisterModel(), tamperedHistory).isPresent(),
                "the checker missed an injected stale read");
    }

    private void checkLists() {
        List<Operation<ListAppendModel.Txn, ListAppendModel.Output>> history = new ArrayList<>();
        listClients.forEach(client -> history.addAll(client.history()));
        var failure =
                LinearizabilityChecker.check(
                        ListAppendModel.forHistory(history), ListAppendModel.prune(history));
        assertTrue(failure.isEmpty(), () -> "seed " + SEED + ": " + failure.get());
        assertInjectedLostUpdateIsDetected(history);
        System.out.printf("history test: %d transactions on lists%n", history.size());
    }

    /** Validates the checker by removing one appended element from all reads. */
    private static void assertInjectedLostUpdateIsDetected(
            List<Operation<ListAppendModel.Txn, ListAppendModel.Output>> history) {
        String elementToDrop = null;
        for (Operation<ListAppendModel.Txn, ListAppendModel.Output> operation : history) {
            if (operation.hasKnownOutcome() && !operation.output().reads().getFirst().isEmpty()) {
                elementToDrop = operation.output().reads().getFirst().getFirst();
            }
        }
        String lostElement =
                Objects.requireNonNull(elementToDrop, "no read returned a non-empty list");
        List<Operation<ListAppendModel.Txn, ListAppendModel.Output>> tamperedHistory =
                new ArrayList<>();
        boolean acknowledged = false;
        for (Operation<ListAppendModel.Txn, ListAppendModel.Output> operation : history) {
            acknowledged |=
                    operation.hasKnownOutcome()
                            && operation.input().steps().stream()
                                    .anyMatch(s ->
                                            s
                                                            instanceof
                                                            ListAppendModel.Append(
                                                                    String k,
                                                                    String element)
                                                    && element.equals(lostElement));
            tamperedHistory.add(
                    operation.hasKnownOutcome()
                            ? withoutElement(lostElement, operation)
                            : operation);
        }
        // Losing an append with an unknown outcome is legal.
        if (acknowledged) {
            assertTrue(
                    LinearizabilityChecker.check(
                                    ListAppendModel.forHistory(tamperedHistory),
                                    ListAppendModel.prune(tamperedHistory))
                            .isPresent(),
                    "the checker missed an injected lost update");
        }
    }

    private static Operation<ListAppendModel.Txn, ListAppendModel.Output> withoutElement(
            String lostElement, Operation<ListAppendModel.Txn, ListAppendModel.Output> operation) {
        List<List<String>> reads =
                operation.output().reads().stream()
                        .map(list -> list.stream().filter(e -> !e.equals(lostElement)).toList())
                        .toList();
        return new Operation<>(
                operation.client(),
                operation.input(),
                new ListAppendModel.Output(reads),
                operation.callTime(),
                operation.returnTime());
    }

    private void checkWatches() {
        Map<Long, List<Change>> changes = watches.getFirst().changes();
        assertEquals(
                changes.size(),
                changes.keySet().stream().mapToLong(r -> r).max().orElseThrow() - 1,
                "every revision from 2 on must have events");
        for (WatchClient watch : watches) {
            assertEquals(List.of(), watch.violations(changes), () -> "seed " + SEED);
        }
    }

    private void assertSameHashes(FaultInjectingCluster cluster) {
        long revision;
        try (Client client = cluster.client()) {
            revision = retry(() -> client.kv().put("z/hash", "")).getHeader().getRevision();
        }
        Set<Integer> hashes = new HashSet<>();
        for (FaultInjectingCluster.Node node : cluster.nodes()) {
            try (Client client = node.client()) {
                retry(() -> client.kv().get("z/hash"));
                HashKVResponse hash = retry(() -> client.maintenance().hashKv(revision));
                assertEquals(revision, hash.getHashRevision());
                hashes.add(hash.getHash());
            }
        }
        assertEquals(1, hashes.size(), "members differ");
    }
}
