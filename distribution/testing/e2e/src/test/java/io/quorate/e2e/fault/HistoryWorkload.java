package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.proto.HashKVResponse;
import io.quorate.e2e.framework.FaultInjectingCluster;
import io.quorate.e2e.framework.Member;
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
import io.quorate.testing.Wait;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Clients that use registers, lists and watches on all members of a cluster. The history that they
 * record must be strictly serializable, and the members must end with the same state.
 */
final class HistoryWorkload implements AutoCloseable {
    private static final int REGISTER_CLIENTS = 6;
    private static final int LIST_CLIENTS = 3;
    private static final String LAST_KEY = "z/end";
    private static final long RECOVERY_SECONDS = 90;

    private final FaultInjectingCluster cluster;
    private final long seed;
    private final CountDownLatch stopSignal = new CountDownLatch(1);
    private final AtomicLong operationCount = new AtomicLong();
    private final List<RegisterClient> registerClients = new ArrayList<>();
    private final List<ListClient> listClients = new ArrayList<>();
    private final List<WatchClient> watches = new ArrayList<>();
    private final List<Client> clients = new ArrayList<>();
    private final List<Thread> workers = new ArrayList<>();
    private final List<Thread> watchThreads = new ArrayList<>();

    HistoryWorkload(FaultInjectingCluster cluster, long seed) {
        this.cluster = cluster;
        this.seed = seed;
    }

    /** Starts the clients, and waits until the checks have enough operations. */
    void start() {
        startClients();
        Wait.until(() -> operationCount.get() >= 500, () -> "; seed " + seed);
    }

    /** Stops the clients, and checks what they have recorded. All members must be running. */
    void stopAndCheck() throws InterruptedException {
        stop();
        checkRegisters();
        checkLists();
        checkWatches();
        assertSameHashes();
    }

    @Override
    public void close() {
        stopSignal.countDown();
        clients.forEach(Client::close);
    }

    private void startClients() {
        int number = 0;
        for (int i = 0; i < REGISTER_CLIENTS; i++) {
            // Half of the clients are pinned to one member, to observe it while it is partitioned.
            RegisterClient client =
                    new RegisterClient(++number, connect(i), new Random(seed + number));
            registerClients.add(client);
            workers.add(Thread.ofVirtual().start(() -> runUntilStopped(client::runOperation)));
        }
        for (int i = 0; i < LIST_CLIENTS; i++) {
            ListClient client = new ListClient(++number, connect(i), new Random(seed + number));
            listClients.add(client);
            workers.add(Thread.ofVirtual().start(() -> runUntilStopped(client::runOperation)));
        }
        List<Client> pinnedClients =
                cluster.members().stream().map(FaultInjectingCluster::client).toList();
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
        var writer = new RegisterClient(number, writeClient, new Random(seed));
        var reader = new RegisterClient(number + 1, readClient, new Random(seed));
        registerClients.addAll(List.of(writer, reader));
        String key = "w/" + number;
        Runnable action =
                () -> {
                    if (writer.tryWrite(key)) reader.tryRead(key);
                };
        workers.add(Thread.ofVirtual().start(() -> runUntilStopped(action)));
    }

    private Client connect(int i) {
        Client client =
                i % 2 == 0
                        ? cluster.client()
                        : FaultInjectingCluster.client(
                                cluster.members().get(i / 2 % cluster.members().size()));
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

    private void stop() throws InterruptedException {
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
            assertFalse(watcher.isAlive(), "a watch did not receive the last key; seed " + seed);
        }
    }

    /** Retries a request, which may fail while a member is still recovering. */
    private <T> T retry(Supplier<T> attempt) {
        return Wait.retry(StatusRuntimeException.class, attempt::get);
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
                    () -> "seed " + seed + ", " + entry.getKey() + ": " + failure.get());
            assertInjectedStaleReadIsDetected(history);
        }
        System.out.printf(
                "history test: %d operations on registers, %d completed%n", total, completed);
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
        assertTrue(failure.isEmpty(), () -> "seed " + seed + ": " + failure.get());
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
            assertEquals(List.of(), watch.violations(changes), () -> "seed " + seed);
        }
    }

    private void assertSameHashes() {
        long revision;
        try (Client client = cluster.client()) {
            revision = retry(() -> client.kv().put("z/hash", "")).getHeader().getRevision();
        }
        Set<Integer> hashes = new HashSet<>();
        for (Member member : cluster.members()) {
            try (Client client = FaultInjectingCluster.client(member)) {
                retry(() -> client.kv().get("z/hash"));
                HashKVResponse hash = retry(() -> client.maintenance().hashKv(revision));
                assertEquals(revision, hash.getHashRevision());
                hashes.add(hash.getHash());
            }
        }
        assertEquals(1, hashes.size(), "members differ");
    }
}
