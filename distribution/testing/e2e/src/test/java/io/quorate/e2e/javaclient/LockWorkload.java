package io.quorate.e2e.javaclient;

import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.LeaseClient;
import io.quorate.api.client.LeaseKeepAlive;
import io.quorate.api.client.OutcomeUnknownException;
import io.quorate.api.client.RequestFailedException;
import io.quorate.e2e.javaclient.WorkloadRunner.Progress;
import io.quorate.testing.Wait;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/**
 * Clients contend for one lock or one leadership, each with its own lease. A holder believes in the
 * lock for as long as {@link LeaseKeepAlive#isAlive}. A client may lose its lease only while it is
 * cut off from all members.
 */
abstract class LockWorkload implements Workload {
    static final Duration TTL = Duration.ofSeconds(10);

    enum Api {
        LOCK,
        CAMPAIGN;

        /** Blocks until the caller is the holder, and returns the action that releases. */
        Runnable acquire(Client client, ByteString name, long lease) {
            if (this == LOCK) {
                ByteString key = client.locks().lock(name, lease).getKey();
                return () -> client.locks().unlock(key);
            }
            var leader = client.elections().campaign(name, lease, name).getLeader();
            return () -> client.elections().resign(leader);
        }
    }

    private final Api api;
    private final String name;

    /** The contenders between acquisition and release. Guarded by this workload's monitor. */
    private final Set<Contender> holders = new HashSet<>();

    private LockWorkload(Api api, String name) {
        this.api = api;
        this.name = name;
    }

    /** The clients take short turns. An interrupt ends some of their waits and turns. */
    static Workload takingTurns(Api api, List<ProxiedClient> clients, long seed) {
        return new LockWorkload(api, api + "-turns") {
            @Override
            public void start(WorkloadRunner runner) {
                var random = new Random(seed);
                for (ProxiedClient client : clients) {
                    var contender = new Contender(runner, client);
                    Progress turns = runner.expectProgress(api.name().toLowerCase(), client);
                    runner.repeat(
                            contender.toString(),
                            () -> {
                                contender.hold(turns::advance, false);
                                Duration patience = Duration.ofMillis(1L << random.nextInt(9));
                                runner.runAndInterrupt(
                                        patience, () -> contender.hold(() -> {}, false));
                            });
                }
            }
        };
    }

    /** The owner holds the lock until it loses its lease. The standby waits for all that time. */
    static Workload withStandby(Api api, ProxiedClient owner, ProxiedClient standby) {
        return new LockWorkload(api, api + "-of-" + owner) {
            @Override
            public void start(WorkloadRunner runner) {
                Progress ownership = runner.expectProgress("ownership", owner);
                Progress anyHolder = runner.expectProgress("owner or standby", owner, standby);
                Runnable onOwning =
                        () -> {
                            ownership.advance();
                            anyHolder.advance();
                        };
                var first = new Contender(runner, owner);
                var second = new Contender(runner, standby);
                runner.repeat(first.toString(), () -> first.hold(onOwning, true));
                runner.repeat(second.toString(), () -> second.hold(anyHolder::advance, false));
            }
        };
    }

    /** The leases are still renewed, so an abandoned key would stay forever. */
    @Override
    public void check(Client observer) {
        Wait.until(
                () -> observer.kv().prefix(name + "/").isEmpty(),
                () -> ": abandoned keys " + observer.kv().prefix(name + "/"));
    }

    /**
     * Adds a holder. A belief starts only here, and a lease never becomes alive again. If both
     * leases are alive, both holders therefore believed in the lock at the first of the two reads.
     */
    private synchronized void enter(Contender next) {
        for (Contender other : holders) {
            assertFalse(
                    other.lease.isAlive() && next.lease.isAlive(),
                    () -> "two holders: " + other + " still believes in the lock");
        }
        holders.add(next);
    }

    private synchronized void exit(Contender holder) {
        holders.remove(holder);
    }

    /** One client's side of the lock. One thread at a time uses it. */
    final class Contender {
        private final WorkloadRunner runner;
        private final ProxiedClient client;
        private LeaseKeepAlive lease;
        private long grantNanos = System.nanoTime();

        Contender(WorkloadRunner runner, ProxiedClient client) {
            this.runner = runner;
            this.client = client;
        }

        /** Acquires the lock, works once or for as long as it can, and releases the lock. */
        void hold(Runnable work, boolean keep) {
            try {
                if ((lease == null || !lease.isAlive()) && !tryReplaceLease()) return;
                Runnable release = api.acquire(client.client(), Keys.of(name), lease.id());
                enter(this);
                do {
                    if (lease.isAlive()) work.run();
                    LockSupport.parkNanos(WorkloadRunner.PACE.toNanos());
                } while (keep && lease.isAlive() && runner.isRunning());
                exit(this);
                release.run();
            } catch (StatusRuntimeException e) {
                boolean interrupted =
                        Thread.currentThread().isInterrupted()
                                && e instanceof RequestFailedException
                                && e.getStatus().getCode() == Status.Code.CANCELLED;
                if (!interrupted && !client.wasCutOffSince(grantNanos)) throw e;
            }
        }

        /** Returns false if the outcome of the grant is unknown. That lease expires unused. */
        private boolean tryReplaceLease() {
            LeaseClient leases = client.client().leases();
            long id;
            try {
                id = leases.grant(TTL.toSeconds()).getID();
            } catch (OutcomeUnknownException e) {
                return false;
            }
            long granted = System.nanoTime();
            lease = leases.keepAlive(id);
            grantNanos = granted;
            lease.completion()
                    .whenComplete((_, loss) -> {
                        if (!client.wasCutOffSince(granted)) {
                            runner.fail(this + " lost its lease", loss);
                        }
                    });
            return true;
        }

        @Override
        public String toString() {
            return client + " in " + name;
        }
    }
}
