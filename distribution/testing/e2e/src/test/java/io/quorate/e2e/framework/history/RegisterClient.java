package io.quorate.e2e.framework.history;

import com.google.protobuf.ByteString;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.engine.checker.Operation;
import io.quorate.engine.checker.RegisterModel;
import io.quorate.engine.checker.RegisterModel.Input;
import io.quorate.engine.checker.RegisterModel.Output;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/**
 * Reads, writes and compare-and-swaps registers, and records the history for the linearizability
 * checker.
 */
public final class RegisterClient {
    private static final int KEY_COUNT = 4;

    private final int clientId;
    private final Client client;
    private final Random random;
    private final Map<String, List<Operation<Input, Output>>> histories = new HashMap<>();
    // The last value read or written per key, which the next compare-and-swap expects.
    private final Map<String, String> lastSeenValues = new HashMap<>();
    private int valueCounter;

    public RegisterClient(int clientId, Client client, Random random) {
        this.clientId = clientId;
        this.client = client;
        this.random = random;
    }

    public Map<String, List<Operation<Input, Output>>> histories() {
        return histories;
    }

    public void runOperation() {
        String key = key(random.nextInt(KEY_COUNT));
        run(key, randomInput(key));
    }

    /** Writes a new value and records the outcome. Returns whether the write was acknowledged. */
    public boolean tryWrite(String key) {
        return run(key, new RegisterModel.Write(nextValue()));
    }

    /** Reads a key and records the outcome, which may be a failure. */
    public void tryRead(String key) {
        run(key, new RegisterModel.Read());
    }

    private boolean run(String key, Input input) {
        long invokedNanos = System.nanoTime();
        Output output = null;
        try {
            output = execute(key, input);
        } catch (StatusRuntimeException outcomeUnknown) {
            // Recorded with an unknown outcome.
        }
        record(key, new Operation<>(clientId, input, output, invokedNanos, System.nanoTime()));
        if (output != null) {
            lastSeenValues.put(key, output.written() ? writtenValue(input) : output.value());
        }
        return output != null;
    }

    private String nextValue() {
        return clientId + "." + ++valueCounter;
    }

    private static String key(int register) {
        return "r/" + register;
    }

    /** Reads a key and records the result. Throws if the request fails. */
    public Output read(String key) {
        long invokedNanos = System.nanoTime();
        Output output = execute(key, new RegisterModel.Read());
        record(
                key,
                new Operation<>(
                        clientId,
                        new RegisterModel.Read(),
                        output,
                        invokedNanos,
                        System.nanoTime()));
        return output;
    }

    private void record(String key, Operation<Input, Output> operation) {
        histories.computeIfAbsent(key, k -> new ArrayList<>()).add(operation);
    }

    private Input randomInput(String key) {
        String value = nextValue();
        return switch (random.nextInt(20)) {
            case 0 -> new RegisterModel.Write(null);
            case 1, 2, 3, 4, 5, 6 -> new RegisterModel.Write(value);
            case 7, 8, 9, 10 -> new RegisterModel.CompareAndSwap(lastSeenValues.get(key), value);
            default -> new RegisterModel.Read();
        };
    }

    private static String writtenValue(Input input) {
        return switch (input) {
            case RegisterModel.Read read -> throw new AssertionError("a read cannot write");
            case RegisterModel.Write(String value) -> value;
            case RegisterModel.CompareAndSwap(String expected, String value) -> value;
        };
    }

    private Output execute(String key, Input input) {
        ByteString keyBytes = ByteString.copyFromUtf8(key);
        return switch (input) {
            case RegisterModel.Read read ->
                    Output.observed(client.kv().get(key).map(this::valueOf).orElse(null));
            case RegisterModel.Write(String value) -> {
                if (value == null) {
                    client.kv().delete(DeleteRangeRequest.newBuilder().setKey(keyBytes).build());
                } else {
                    client.kv().put(key, value);
                }
                yield Output.WRITTEN;
            }
            case RegisterModel.CompareAndSwap(String expected, String value) ->
                    swapResult(
                            client.kv()
                                    .txn(
                                            compareAndSwapRequest(
                                                    keyBytes,
                                                    Optional.ofNullable(expected),
                                                    value)));
        };
    }

    private static TxnRequest compareAndSwapRequest(
            ByteString key, Optional<String> expected, String value) {
        Compare.Builder compare =
                Compare.newBuilder().setKey(key).setResult(Compare.CompareResult.EQUAL);
        if (expected.isPresent()) {
            compare.setTarget(Compare.CompareTarget.VALUE)
                    .setValue(ByteString.copyFromUtf8(expected.get()));
        } else {
            compare.setTarget(Compare.CompareTarget.VERSION).setVersion(0);
        }
        PutRequest put =
                PutRequest.newBuilder()
                        .setKey(key)
                        .setValue(ByteString.copyFromUtf8(value))
                        .build();
        return TxnRequest.newBuilder()
                .addCompare(compare)
                .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                .addFailure(
                        RequestOp.newBuilder()
                                .setRequestRange(RangeRequest.newBuilder().setKey(key)))
                .build();
    }

    private Output swapResult(TxnResponse response) {
        if (response.getSucceeded()) {
            return Output.WRITTEN;
        }
        List<KeyValue> current = response.getResponses(0).getResponseRange().getKvsList();
        return Output.observed(current.isEmpty() ? null : valueOf(current.getFirst()));
    }

    private String valueOf(KeyValue current) {
        return current.getValue().toStringUtf8();
    }
}
