package io.quorate.e2e.clients;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import io.grpc.Status;
import io.quorate.e2e.clients.RestartClient.Observation;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The workload of a {@link RestartClient} on jetcd. */
final class JetcdRestartWorkload implements AutoCloseable {
    private static final Duration INTERVAL = Duration.ofMillis(20);
    private static final int LEASE_TTL_SECONDS = 20;
    private static final List<Integer> SMALL_SIZES = List.of(0, 100, 4 << 10, 40 << 10);

    private final String name;
    private final Client client;
    private final BiConsumer<Observation, String> observer;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

    JetcdRestartWorkload(
            String name,
            String policy,
            List<String> endpoints,
            BiConsumer<Observation, String> observer)
            throws InterruptedException, ExecutionException {
        this.name = name;
        this.observer = observer;
        this.client =
                Client.builder()
                        .endpoints(endpoints.stream().map("http://"::concat).toArray(String[]::new))
                        .loadBalancerPolicy(policy)
                        .maxInboundMessageSize(Integer.MAX_VALUE)
                        .build();
        WatchOption prefix = WatchOption.builder().isPrefix(true).withRevision(1).build();
        client.getWatchClient().watch(bytes("data/" + name + "/"), prefix, this::onEvents);
        for (int i = 0; i < RestartClient.LEASES; i++) {
            long lease = holdLease("leases/" + name + "/" + i);
            boolean waitsForGate = i == 0;
            threads.submit(() -> waitsForGate ? passGate(lease) : contend(lease));
        }
        threads.submit(this::write);
    }

    private long holdLease(String key) throws InterruptedException, ExecutionException {
        long lease = client.getLeaseClient().grant(LEASE_TTL_SECONDS).get().getID();
        client.getLeaseClient()
                .keepAlive(
                        lease, Observers.observer(_ -> observer.accept(Observation.RENEWED, "")));
        PutOption option = PutOption.builder().withLeaseId(lease).build();
        client.getKVClient().put(bytes(key), ByteSequence.EMPTY, option).get();
        return lease;
    }

    private void onEvents(WatchResponse response) {
        for (WatchEvent event : response.getEvents()) {
            KeyValue kv = event.getKeyValue();
            if (kv.getKey().equals(dataKey(kv.getValue().size()))) {
                observer.accept(Observation.EVENT, Long.toString(kv.getModRevision()));
            }
        }
    }

    private Void write() throws InterruptedException {
        for (int i = 0; ; i++) {
            int size = i % 64 == 63 ? 1 << 20 : SMALL_SIZES.get(i % SMALL_SIZES.size());
            ByteSequence value = bytes("x".repeat(size));
            var response = request(() -> client.getKVClient().put(dataKey(size), value));
            observer.accept(Observation.WRITTEN, Long.toString(response.getHeader().getRevision()));
            Thread.sleep(INTERVAL);
        }
    }

    private Void passGate(long lease) throws InterruptedException {
        ByteSequence key = lock("gate", lease, JetcdRestartWorkload::isUnavailable);
        observer.accept(Observation.PASSED_GATE, "");
        request(() -> client.getLockClient().unlock(key));
        return null;
    }

    private Void contend(long lease) throws InterruptedException {
        while (true) {
            ByteSequence key = lock("locks/" + name, lease, _ -> false);
            Thread.sleep(INTERVAL.multipliedBy(5));
            observer.accept(Observation.LOCKED, "");
            request(() -> client.getLockClient().unlock(key));
        }
    }

    private static boolean isUnavailable(Throwable failure) {
        return failure instanceof EtcdException e
                ? e.getErrorCode() == ErrorCode.UNAVAILABLE
                : Status.fromThrowable(failure).getCode() == Status.Code.UNAVAILABLE;
    }

    private ByteSequence lock(String lock, long lease, Predicate<Throwable> isExpected)
            throws InterruptedException {
        return repeatUntilSuccessful(
                        () -> client.getLockClient().lock(bytes(lock), lease),
                        Observation.LOCK_FAILED,
                        isExpected)
                .getKey();
    }

    private <T> T request(Supplier<CompletableFuture<T>> call) throws InterruptedException {
        return repeatUntilSuccessful(call, Observation.REQUEST_FAILED, _ -> false);
    }

    private <T> T repeatUntilSuccessful(
            Supplier<CompletableFuture<T>> call,
            Observation failure,
            Predicate<Throwable> isExpected)
            throws InterruptedException {
        while (true) {
            try {
                return call.get().get();
            } catch (ExecutionException e) {
                if (!isExpected.test(e.getCause())) observer.accept(failure, e.getMessage());
                Thread.sleep(INTERVAL);
            }
        }
    }

    private ByteSequence dataKey(int size) {
        return bytes("data/" + name + "/" + size);
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, UTF_8);
    }

    @Override
    public void close() {
        threads.shutdownNow();
        threads.close();
        client.close();
    }
}
