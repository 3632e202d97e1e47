package io.quorate.e2e.clients;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.quorate.testing.Wait;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** One of the {@link EchoClients}, on jetcd. */
final class JetcdEchoClient implements AutoCloseable {
    private static final ByteSequence KEY = bytes("app/source");

    private final Client client;
    private final ExecutorService thread = Executors.newVirtualThreadPerTaskExecutor();

    JetcdEchoClient(List<String> endpoints) {
        client =
                Client.builder()
                        .endpoints(endpoints.stream().map("http://"::concat).toArray(String[]::new))
                        .user(bytes("app"))
                        .password(bytes("secret"))
                        .build();
        client.getWatchClient().watch(bytes("other/source"), _ -> {});
        thread.submit(this::run);
    }

    private Void run() throws InterruptedException {
        for (int reads = 1; ; reads++) {
            GetResponse read = retry(() -> client.getKVClient().get(KEY));
            echo(read.getKvs().getFirst(), reads);
            // An empty element stands for a compaction.
            BlockingQueue<Optional<KeyValue>> changes = new LinkedBlockingQueue<>();
            try (var _ = watch(read.getHeader().getRevision() + 1, changes)) {
                for (var next = changes.take(); next.isPresent(); next = changes.take()) {
                    echo(next.get(), reads);
                }
            }
        }
    }

    private Watch.Watcher watch(long revision, BlockingQueue<Optional<KeyValue>> changes) {
        return client.getWatchClient()
                .watch(
                        KEY,
                        WatchOption.builder().withRevision(revision).build(),
                        response ->
                                response.getEvents()
                                        .forEach(event ->
                                                changes.add(Optional.of(event.getKeyValue()))),
                        (Throwable error) -> {
                            System.out.println("jetcd: " + error);
                            if (error instanceof CompactedException) changes.add(Optional.empty());
                        });
    }

    private void echo(KeyValue source, int reads) {
        Cmp unchanged = new Cmp(KEY, Cmp.Op.EQUAL, CmpTarget.modRevision(source.getModRevision()));
        ByteSequence value = bytes(source.getValue().toString(UTF_8) + " " + reads);
        Op put = Op.put(bytes("app/echo/jetcd"), value, PutOption.DEFAULT);
        retry(() -> client.getKVClient().txn().If(unchanged).Then(put).commit());
    }

    private static <T> T retry(Supplier<CompletableFuture<T>> call) {
        return Wait.value(
                () ->
                        call.get()
                                .orTimeout(15, TimeUnit.SECONDS)
                                .handle((result, _) -> Optional.ofNullable(result))
                                .get(),
                () -> "jetcd's request fails");
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, UTF_8);
    }

    @Override
    public void close() {
        thread.shutdownNow();
        client.close();
    }
}
