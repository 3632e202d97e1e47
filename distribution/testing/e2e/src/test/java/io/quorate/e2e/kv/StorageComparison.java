package io.quorate.e2e.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.quorate.api.proto.HashKVRequest;
import io.quorate.e2e.framework.ApiOperation;
import io.quorate.e2e.framework.CanonicalResponse;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.OperationGenerator;

import java.util.ArrayList;
import java.util.List;

/**
 * Sends the same random requests to members with different storage plugins. Responses must be
 * equal, and so must HashKV at every checkpoint, for the current and earlier revisions.
 *
 * <p>{@code -Dseed=N} replays a run, and {@code -Dpair.operations=N} sets its length.
 */
public final class StorageComparison {
    private static final int OPERATIONS = Integer.getInteger("pair.operations", 400);
    private static final int CHECKPOINTS = 2;
    private static final int HASHES_PER_CHECKPOINT = 5;

    private final long seed = Long.getLong("seed", System.nanoTime());
    private String referenceName;
    private List<Exchange> referenceExchanges;

    public StorageComparison() {
        System.out.println("storage pairs: -Dseed=" + seed + " -Dpair.operations=" + OPERATIONS);
    }

    /** A request and its response. */
    private record Exchange(
            ApiOperation operation, CanonicalResponse response, boolean isCheckpoint) {}

    /**
     * Runs the requests against a new member and compares its responses with those of the first
     * member tested.
     *
     * @param persistent whether to kill and restart the member at each checkpoint
     */
    public void compare(String name, Member member, boolean persistent) {
        List<Exchange> actual = collectExchanges(member, persistent);
        if (referenceExchanges != null) {
            compare(name, actual);
            return;
        }
        referenceName = name;
        referenceExchanges = actual;
        long hashCount = referenceExchanges.stream().filter(Exchange::isCheckpoint).count();
        assertEquals(CHECKPOINTS * HASHES_PER_CHECKPOINT, hashCount);
        assertTrue(
                referenceExchanges.stream().filter(exchange -> exchange.response.ok()).count()
                        > OPERATIONS / 2);
    }

    private List<Exchange> collectExchanges(Member member, boolean persistent) {
        OperationGenerator generator = new OperationGenerator(seed, true);
        List<Exchange> exchanges = new ArrayList<>();
        EtcdClient client = new EtcdClient(member);
        try {
            for (int checkpoint = 0; checkpoint < CHECKPOINTS; checkpoint++) {
                for (int i = 0; i < OPERATIONS / CHECKPOINTS; i++) {
                    exchanges.add(sendAndRecord(client, generator.next(), generator, false));
                }
                if (persistent) {
                    client.close();
                    member.kill();
                    member.start();
                    client = new EtcdClient(member);
                }
                for (int i = 0; i < HASHES_PER_CHECKPOINT; i++) {
                    long revision = i == 0 ? 0 : generator.hashableRevision();
                    HashKVRequest hash = HashKVRequest.newBuilder().setRevision(revision).build();
                    exchanges.add(
                            sendAndRecord(client, new ApiOperation.HashKv(hash), generator, true));
                }
            }
            return exchanges;
        } finally {
            client.close();
        }
    }

    private static Exchange sendAndRecord(
            EtcdClient client,
            ApiOperation operation,
            OperationGenerator generator,
            boolean isCheckpoint) {
        CanonicalResponse response =
                CanonicalResponse.await(
                        CanonicalResponse.send(client, operation), "the member", operation);
        generator.observe(operation, response);
        return new Exchange(operation, response, isCheckpoint);
    }

    private void compare(String name, List<Exchange> actual) {
        for (int i = 0; i < referenceExchanges.size(); i++) {
            if (referenceExchanges.get(i).equals(actual.get(i))) continue;
            fail(
                    "response %d differs; replay with -Dseed=%d%n%s%n%s: %s%n%s: %s"
                            .formatted(
                                    i,
                                    seed,
                                    CanonicalResponse.format(actual.get(i).operation.request()),
                                    referenceName,
                                    referenceExchanges.get(i).response,
                                    name,
                                    actual.get(i).response));
        }
    }
}
