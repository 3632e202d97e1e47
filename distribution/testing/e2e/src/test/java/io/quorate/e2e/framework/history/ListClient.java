package io.quorate.e2e.framework.history;

import com.google.protobuf.ByteString;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.engine.checker.ListAppendModel;
import io.quorate.engine.checker.ListAppendModel.Output;
import io.quorate.engine.checker.ListAppendModel.Txn;
import io.quorate.engine.checker.Operation;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Appends to lists stored in several keys and records the history. It reads the lists in one
 * transaction and writes them in another, conditional on no change, so the pair is logically one
 * transaction.
 */
public final class ListClient {
    private static final int LIST_COUNT = 3;
    private static final int MAX_ELEMENTS = 40;

    private final int clientId;
    private final Client client;
    private final Random random;
    private final List<Operation<Txn, Output>> history = new ArrayList<>();
    private int appendCount;
    private int keySetNumber;

    public ListClient(int clientId, Client client, Random random) {
        this.clientId = clientId;
        this.client = client;
        this.random = random;
    }

    public List<Operation<Txn, Output>> history() {
        return history;
    }

    public void runOperation() {
        List<String> keys = new ArrayList<>();
        int firstListIndex = random.nextInt(LIST_COUNT);
        keys.add(key(firstListIndex));
        keys.add(key((firstListIndex + 1) % LIST_COUNT));
        long invokedNanos = System.nanoTime();
        TxnResponse readResponse;
        try {
            readResponse = client.kv().txn(readRequest(keys));
        } catch (StatusRuntimeException readFailed) {
            return;
        }
        List<List<String>> listsRead = parseLists(readResponse);
        if (listsRead.stream().anyMatch(list -> list.size() >= MAX_ELEMENTS)) {
            keySetNumber++;
        }
        List<ListAppendModel.Step> steps = new ArrayList<>();
        keys.forEach(key -> steps.add(new ListAppendModel.Read(key)));
        boolean appendTwo = random.nextInt(3) == 0;
        boolean readOnly = !appendTwo && random.nextInt(3) == 0;
        TxnRequest.Builder writeTxn = TxnRequest.newBuilder();
        for (int i = 0; i < (readOnly ? 0 : appendTwo ? 2 : 1); i++) {
            String element = clientId + "." + ++appendCount;
            steps.add(new ListAppendModel.Append(keys.get(i), element));
            List<String> extendedList = new ArrayList<>(listsRead.get(i));
            extendedList.add(element);
            writeTxn.addSuccess(put(keys.get(i), String.join(",", extendedList)));
        }
        for (int i = 0; i < keys.size(); i++) {
            writeTxn.addCompare(compareUnchanged(keys.get(i), readResponse, i));
        }
        Output result = new Output(listsRead);
        if (!readOnly) {
            try {
                if (!client.kv().txn(writeTxn.build()).getSucceeded()) {
                    return;
                }
            } catch (StatusRuntimeException outcomeUnknown) {
                result = null;
            }
        }
        history.add(
                new Operation<>(clientId, new Txn(steps), result, invokedNanos, System.nanoTime()));
    }

    private String key(int list) {
        return "l/" + keySetNumber + "/" + list;
    }

    private static TxnRequest readRequest(List<String> keys) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (String key : keys) {
            RangeRequest range =
                    RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
            txn.addSuccess(RequestOp.newBuilder().setRequestRange(range));
        }
        return txn.build();
    }

    private static List<List<String>> parseLists(TxnResponse txn) {
        return txn.getResponsesList().stream()
                .map(response -> response.getResponseRange().getKvsList())
                .map(kvs ->
                        kvs.isEmpty()
                                ? List.<String>of()
                                : List.of(kvs.getFirst().getValue().toStringUtf8().split(",")))
                .toList();
    }

    private static Compare compareUnchanged(String key, TxnResponse readResponse, int i) {
        List<KeyValue> kvs = readResponse.getResponses(i).getResponseRange().getKvsList();
        return Compare.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setTarget(Compare.CompareTarget.MOD)
                .setResult(Compare.CompareResult.EQUAL)
                .setModRevision(kvs.isEmpty() ? 0 : kvs.getFirst().getModRevision())
                .build();
    }

    private static RequestOp put(String key, String value) {
        return RequestOp.newBuilder()
                .setRequestPut(
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8(key))
                                .setValue(ByteString.copyFromUtf8(value)))
                .build();
    }
}
