package io.quorate.e2e.javaclient;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.FencedLock;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.AlarmRequest.AlarmAction;
import io.quorate.api.proto.AlarmType;
import io.quorate.e2e.framework.Member;
import io.quorate.testing.Wait;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/**
 * Harms one client with its own load, with rejections and with alarms. The client holds an
 * unrelated lock throughout. After each fault, every queue must drain.
 */
final class LoadFaults {
    private static final String PREFIX = "load/";

    private final List<Member> members;
    private final Client client;
    private final Client rival;

    private interface Fault {
        void inject() throws Exception;
    }

    LoadFaults(List<Member> members, Client client, Client rival) {
        this.members = members;
        this.client = client;
        this.rival = rival;
    }

    void injectAll() throws Exception {
        try (FencedLock bystander = client.lock("bystander")) {
            for (Fault fault :
                    List.<Fault>of(
                            this::hotLock,
                            this::burstWithABrokenLock,
                            this::refusedRelease,
                            this::rejectedLocks,
                            this::polling)) {
                fault.inject();
                Wait.until(
                        () -> rival.kv().prefix(PREFIX).isEmpty() && watcherCount() == 0,
                        () ->
                                ": "
                                        + watcherCount()
                                        + " watchers, and "
                                        + rival.kv().prefix(PREFIX));
                bystander.txn().put("alive", "").commit();
            }
        }
    }

    private void hotLock() throws Exception {
        var holders = new AtomicInteger();
        inParallel(
                2_000,
                i -> {
                    try (FencedLock lock = (i % 10 == 0 ? rival : client).lock(PREFIX + "hot")) {
                        assertEquals(1, holders.incrementAndGet(), lock::toString);
                        Thread.yield();
                        holders.decrementAndGet();
                    }
                });
    }

    private void burstWithABrokenLock() throws Exception {
        var locks = new FencedLock[10_000];
        inParallel(locks.length, i -> locks[i] = client.lock(PREFIX + i));
        FencedLock broken = locks[locks.length - 1];
        rival.kv()
                .delete(rival.kv().prefix(broken.name() + "/").getFirst().getKey().toStringUtf8());
        Wait.until(() -> !broken.isHeld());
        inParallel(locks.length - 1, i -> locks[i].close());
    }

    private void refusedRelease() throws Exception {
        FencedLock holder = client.lock(PREFIX + "refused");
        Future<?> waiter = fork(() -> rival.lock(holder.name()).close());
        Wait.until(() -> watcherCount() == 1);
        alarm(AlarmType.CORRUPT, AlarmAction.ACTIVATE);
        holder.close();
        alarm(AlarmType.CORRUPT, AlarmAction.DEACTIVATE);
        Wait.until(waiter::isDone);
        waiter.get();
    }

    private void rejectedLocks() throws Exception {
        alarm(AlarmType.NOSPACE, AlarmAction.ACTIVATE);
        inParallel(
                200,
                i -> assertThrows(RequestFailedException.class, () -> client.lock(PREFIX + i)));
        alarm(AlarmType.NOSPACE, AlarmAction.DEACTIVATE);
    }

    /** A poll must take no place in the queue, where another poll would mistake it for a holder. */
    private void polling() {
        try (FencedLock holder = rival.lock(PREFIX + "polled")) {
            for (int i = 0; i < 100; i++) {
                assertTrue(client.tryLock(holder.name(), Duration.ZERO).isEmpty());
            }
            assertEquals(holder.fencingToken(), rival.kv().scan(PREFIX).revision());
        }
        for (int i = 0; i < 100; i++) {
            (i % 2 == 0 ? client : rival)
                    .tryLock(PREFIX + "polled", Duration.ZERO)
                    .orElseThrow()
                    .close();
        }
    }

    /** Returns once every member has applied the change. */
    private void alarm(AlarmType type, AlarmAction action) {
        for (Member member : members) {
            try (Client direct = ProxiedClient.connect(member.endpoint())) {
                direct.maintenance()
                        .alarm(
                                AlarmRequest.newBuilder()
                                        .setMemberID(1)
                                        .setAlarm(type)
                                        .setAction(action)
                                        .build());
            }
        }
    }

    private long watcherCount() {
        return members.stream()
                .mapToLong(member -> (long) member.metric("etcd_debugging_mvcc_watcher_total"))
                .sum();
    }

    private static Future<?> fork(Runnable call) {
        var task = new FutureTask<Void>(call, null);
        Thread.startVirtualThread(task);
        return task;
    }

    private static void inParallel(int count, IntConsumer call) throws Exception {
        List<Future<?>> tasks = new ArrayList<>();
        IntStream.range(0, count).forEach(i -> tasks.add(fork(() -> call.accept(i))));
        for (Future<?> task : tasks) task.get();
    }
}
