package io.quorate.engine.simulator.cluster;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.Compare;
import io.quorate.api.proto.Compare.CompareResult;
import io.quorate.api.proto.Compare.CompareTarget;
import io.quorate.engine.checker.LinearizabilityChecker;
import io.quorate.engine.checker.Operation;
import io.quorate.engine.checker.RegisterModel;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.proposal.ProposalValidator;
import io.quorate.engine.node.raft.Requester;
import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.model.ZeroCopyBytes;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.random.RandomGenerator;

/**
 * Clients that read, write and compare-and-swap keys, and record the history for the
 * linearizability check. A client that times out cancels its call.
 */
final class RegisterWorkload {
    private static final byte[] NO_RANGE_END = {};
    private static final long MILLI = 1_000_000;

    /** Errors that guarantee that the operation had and will have no effect. */
    private static final Set<EtcdError> DEFINITE_FAILURES =
            Set.of(
                    EtcdError.TOO_MANY_REQUESTS,
                    EtcdError.NO_SPACE,
                    EtcdError.REFUSED,
                    EtcdError.REQUEST_TOO_LARGE,
                    EtcdError.USER_EMPTY,
                    EtcdError.PERMISSION_DENIED,
                    EtcdError.AUTH_OLD_REVISION);

    private final SimulatedCluster cluster;
    private final RandomGenerator random;
    private final Map<String, List<Operation<RegisterModel.Input, RegisterModel.Output>>>
            histories = new TreeMap<>();
    private final Map<String, String> lastWrittenByKey = new TreeMap<>();
    private final List<PendingOperation> pendingOperations = new ArrayList<>();
    private boolean stopped;
    private int valueCount;
    private int clientCount;
    private long completedCount;
    private long indeterminateCount;
    private long rejectedCount;

    RegisterWorkload(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.random = cluster.random();
    }

    void start() {
        for (int i = 0; i < cluster.settings().clients(); i++) {
            addClient();
        }
    }

    private void addClient() {
        int client = ++clientCount;
        scheduleNext(client);
    }

    private void scheduleNext(int client) {
        long delayNanos = 1 + random.nextLong(2 * cluster.settings().thinkTimeNanos());
        cluster.scheduler().schedule(delayNanos, new NextAction(this, client));
    }

    /** Stops issuing new operations. Pending ones continue. */
    void stop() {
        stopped = true;
    }

    boolean isIdle() {
        return pendingOperations.isEmpty();
    }

    long completedCount() {
        return completedCount;
    }

    long indeterminateCount() {
        return indeterminateCount;
    }

    long rejectedCount() {
        return rejectedCount;
    }

    /** Returns the recorded histories by key. */
    Map<String, List<Operation<RegisterModel.Input, RegisterModel.Output>>> histories() {
        return histories;
    }

    private record NextAction(RegisterWorkload workload, int client)
            implements EventScheduler.Action {
        @Override
        public void run() {
            workload.issueOperation(client);
        }

        @Override
        public String toString() {
            return "client " + client + ": next action";
        }
    }

    private void issueOperation(int client) {
        if (stopped) {
            return;
        }
        NodeIncarnation incarnation = cluster.randomIncarnation();
        if (incarnation == null) {
            scheduleNext(client);
            return;
        }
        String key = "k" + random.nextInt(cluster.settings().keys());
        PendingOperation call =
                new PendingOperation(this, client, incarnation, key, randomInput(key));
        cluster.scheduler().schedule(0, incarnation, call);
        // Some clients give up before an election has ended.
        long timeout = (200 + random.nextInt(random.nextInt(4) == 0 ? 500 : 9000)) * MILLI;
        cluster.scheduler().schedule(timeout, new Timeout(call));
        pendingOperations.add(call);
    }

    private RegisterModel.Input randomInput(String key) {
        int roll = random.nextInt(100);
        if (roll < 45) {
            return new RegisterModel.Read();
        }
        if (roll < 48) {
            return new RegisterModel.Write(null);
        }
        String previousValue = lastWrittenByKey.get(key);
        String value = "v" + ++valueCount;
        lastWrittenByKey.put(key, value);
        return roll < 75
                ? new RegisterModel.Write(value)
                : new RegisterModel.CompareAndSwap(previousValue, value);
    }

    /** An operation in flight. */
    private static final class PendingOperation implements EventScheduler.Action {
        private final RegisterWorkload workload;
        private final int client;
        private final NodeIncarnation incarnation;
        private final String key;
        private final RegisterModel.Input input;
        private final long callTime;
        private boolean finished;
        private boolean cancelled;
        private @Nullable Command command;

        private PendingOperation(
                RegisterWorkload workload,
                int client,
                NodeIncarnation incarnation,
                String key,
                RegisterModel.Input input) {
            this.workload = workload;
            this.client = client;
            this.incarnation = incarnation;
            this.key = key;
            this.input = input;
            this.callTime = workload.cluster.scheduler().eventCount();
        }

        @Override
        public void run() {
            if (!finished) {
                workload.send(this);
            }
        }

        @Override
        public long sourceId() {
            return client;
        }

        @Override
        public String toString() {
            return "client %d at %s: %s %s".formatted(client, incarnation, key, input);
        }
    }

    private record Timeout(PendingOperation call) implements EventScheduler.Action {
        @Override
        public void run() {
            call.workload.cancel(call);
        }

        @Override
        public String toString() {
            return "client " + call.client + (call.finished ? " has finished" : " times out");
        }
    }

    private void send(PendingOperation call) {
        Node node = call.incarnation.node();
        byte[] key = bytes(call.key);
        Caller caller = cluster.authWorkload().caller(call.client, node);
        CompletableFuture<RegisterModel.Output> output =
                switch (call.input) {
                    case RegisterModel.Read read -> {
                        long committedIndex = cluster.checker().committedIndex();
                        yield node.kv()
                                .readBarrier()
                                .thenApply(ignored -> {
                                    checkReadIsFresh(call.incarnation, committedIndex);
                                    return RegisterModel.Output.observed(read(node, caller, key));
                                });
                    }
                    case RegisterModel.Write(String value) ->
                            propose(
                                            call,
                                            value == null
                                                    ? new Command.DeleteRange(key, NO_RANGE_END)
                                                    : putCommand(key, value),
                                            caller)
                                    .thenApply(result -> RegisterModel.Output.WRITTEN);
                    case RegisterModel.CompareAndSwap(String expected, String value) ->
                            propose(call, compareAndSwapCommand(key, expected, value), caller)
                                    .thenApply(RegisterWorkload::casOutput);
                };
        output.whenComplete((response, thrown) -> {
            if (thrown == null) {
                onCompleted(call, response);
            } else if (call.cancelled
                    && thrown.getCause() instanceof EtcdException e
                    && e.error() == EtcdError.CANCELED) {
                // The member has dropped the write, so no read may observe it.
                requireNonNull(histories.get(call.key))
                        .removeIf(op -> op.client() == call.client && op.output() == null);
            } else if (isDefiniteFailure(thrown)) {
                onRejected(call);
            } else {
                abandon(call);
            }
        });
    }

    private static CompletableFuture<Result> propose(
            PendingOperation call, Command command, Caller caller) {
        call.command = command;
        var requester = new Requester(() -> call.cancelled, null);
        return call.incarnation
                .node()
                .kv()
                .propose(ProposalValidator.validate(command), caller, caller.user(), requester);
    }

    private void cancel(PendingOperation call) {
        if (call.finished) return;
        call.cancelled = true;
        // Deletions have no value that would tell them apart.
        if (call.command != null && !(call.command instanceof Command.DeleteRange)) {
            cluster.checker()
                    .cancellations()
                    .onCancel(call.incarnation, call.command, call.toString());
        }
        abandon(call);
    }

    /**
     * Checks that a read is not stale. A violation is reported to the cluster, because the
     * enclosing future would swallow the error.
     */
    private void checkReadIsFresh(NodeIncarnation incarnation, long committedIndex) {
        try {
            cluster.checker().checkRead(incarnation, committedIndex);
        } catch (InvariantViolationError violation) {
            throw cluster.recordViolation(violation);
        }
    }

    private boolean isDefiniteFailure(Throwable thrown) {
        return switch (thrown) {
            case CompletionException wrapper ->
                    isDefiniteFailure(requireNonNull(wrapper.getCause()));
            case EtcdException etcdException -> DEFINITE_FAILURES.contains(etcdException.error());
            default ->
                    throw cluster.recordViolation(
                            new InvariantViolationError(
                                    "a client received an unexpected error: " + thrown, thrown));
        };
    }

    static Command.Put putCommand(byte[] key, String value) {
        return new Command.Put(key, bytes(value), 0);
    }

    private static Command compareAndSwapCommand(
            byte[] key, @Nullable String expected, String value) {
        Compare compare =
                expected == null
                        ? Compare.newBuilder()
                                .setKey(ZeroCopyBytes.of(key))
                                .setTarget(CompareTarget.VERSION)
                                .setResult(CompareResult.EQUAL)
                                .setVersion(0)
                                .build()
                        : Compare.newBuilder()
                                .setKey(ZeroCopyBytes.of(key))
                                .setTarget(CompareTarget.VALUE)
                                .setResult(CompareResult.EQUAL)
                                .setValue(ByteString.copyFromUtf8(expected))
                                .build();
        return new Command.Txn(
                List.of(compare),
                List.of(putCommand(key, value)),
                List.of(new Command.RangeOp(RangeQuery.single(key))));
    }

    private static RegisterModel.Output casOutput(Result result) {
        Result.Txn txn = (Result.Txn) result;
        return txn.succeeded()
                ? RegisterModel.Output.WRITTEN
                : RegisterModel.Output.observed(
                        firstValue(((Result.RangeOpResult) txn.results().getFirst()).range()));
    }

    /**
     * Reads like the KV service: checks the permission first, and afterwards that the auth revision
     * is unchanged.
     */
    private static @Nullable String read(Node node, Caller caller, byte[] key) {
        RangeQuery query = RangeQuery.single(key);
        node.state().auth().requireRead(caller, query);
        String value = firstValue(node.state().kv().range(query));
        node.state().auth().requireCurrentRevision(caller);
        return value;
    }

    private static @Nullable String firstValue(RangeResult range) {
        List<KeyValue> kvs = range.kvs();
        return kvs.isEmpty() ? null : new String(kvs.getFirst().value(), StandardCharsets.UTF_8);
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private void onCompleted(PendingOperation call, RegisterModel.Output output) {
        if (tryFinish(call)) {
            completedCount++;
            recordOperation(call, output);
            scheduleNext(call.client);
        }
    }

    private void onRejected(PendingOperation call) {
        if (tryFinish(call)) {
            rejectedCount++;
            scheduleNext(call.client);
        }
    }

    /** Records an unknown outcome and replaces the client with a new one. */
    private void abandon(PendingOperation call) {
        if (tryFinish(call)) {
            indeterminateCount++;
            recordOperation(call, null);
            addClient();
        }
    }

    private boolean tryFinish(PendingOperation call) {
        boolean wasPending = !call.finished;
        call.finished = true;
        pendingOperations.remove(call);
        return wasPending;
    }

    private void recordOperation(PendingOperation call, RegisterModel.@Nullable Output output) {
        histories
                .computeIfAbsent(call.key, key -> new ArrayList<>())
                .add(
                        new Operation<>(
                                call.client,
                                call.input,
                                output,
                                call.callTime,
                                cluster.scheduler().eventCount()));
    }

    /** Abandons the operations that were pending on a crashed member. */
    void onCrash(NodeIncarnation incarnation) {
        List.copyOf(pendingOperations).stream()
                .filter(call -> call.incarnation == incarnation)
                .forEach(this::abandon);
    }

    /** Checks that each key's history is linearizable. */
    void checkLinearizability() {
        List.copyOf(pendingOperations).forEach(this::abandon);
        histories.forEach((key, history) -> {
            var failure =
                    LinearizabilityChecker.check(new RegisterModel(), RegisterModel.prune(history));
            if (failure.isPresent()) {
                throw new InvariantViolationError(
                        "linearizability of " + key + ": " + failure.get());
            }
        });
    }
}
