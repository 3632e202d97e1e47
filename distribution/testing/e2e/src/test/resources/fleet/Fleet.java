import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/** The steps of the fleet guide, for FleetGuideIT. Prints "done" if all of them succeed. */
public final class Fleet {
    private static final int INSTANCES = 20;

    private final Instance[] instances = new Instance[INSTANCES];
    private final Path directory;
    private int voters;
    private int count;
    private long lastToken;

    private Fleet(Path directory) {
        this.directory = directory;
    }

    /** Takes a directory, and the files of the authority, the certificate and the key. */
    public static void main(String[] args) {
        try {
            var fleet = new Fleet(Path.of(args[0]));
            List<String> names = List.of("ca.pem", "instance.pem", "instance-key.pem");
            for (int n = 0; n < INSTANCES; n++) {
                Files.createDirectory(fleet.home(n));
                Files.writeString(fleet.home(n).resolve("membership.secret"), "s".repeat(64));
                for (int i = 0; i < names.size(); i++) {
                    Files.copy(Path.of(args[i + 1]), fleet.home(n).resolve(names.get(i)));
                }
            }
            fleet.run();
            System.out.println("done");
        } catch (IOException | RuntimeException | Error e) {
            e.printStackTrace(System.out);
        }
        System.exit(0);
    }

    private void run() throws IOException {
        resize(1);
        start(0, 1);
        check("one instance");

        resize(3);
        start(1, 3);
        check("three instances");

        start(3, INSTANCES);
        check("twenty instances");

        // Only readiness() keeps the next step from stopping one of two voters.
        for (int n = 0; n < voters; n++) {
            instances[n].close();
            moveData(n, "replaced");
            start(n, n + 1);
            await(instances[n]::isReady);
        }
        check("all voters replaced");

        resize(5);
        restart(3, 5);
        check("five voters");

        for (int n = 0; n < voters; n++) {
            restart(n, n + 1);
            await(instances[n]::isReady);
        }
        check("rolling upgrade");

        resize(3);
        for (int n = 3; n < 5; n++) awaitRemoval(instances[n]);
        restart(3, 5);
        check("three voters again");

        Path backup = directory.resolve("backup.db");
        instances[INSTANCES - 1].client().maintenance().saveSnapshot(backup);
        int savedCount = count;
        check("after the backup");
        for (int n = 0; n < voters; n++) {
            instances[n].client().close();
            instances[n].member().orElseThrow().closeWithoutLeadershipTransfer();
        }
        Instant recoveryTime = Instant.now();
        for (int n = 0; n < voters; n++) {
            moveData(n, "lost");
            Instance.configure(n, home(n)).restore(backup, recoveryTime);
        }
        start(0, voters);
        count = savedCount;
        check("restored");
    }

    /** Lets each instance increment a counter under a lock. */
    private void check(String step) {
        System.out.println("checking: " + step);
        for (Instance instance : instances) {
            if (instance != null) await(instance::isReady);
        }
        for (Instance instance : instances) {
            if (instance != null) increment(instance.client());
        }
        List<String> names =
                instances[0].client().cluster().list(true).getMembersList().stream()
                        .map(member -> member.getIsLearner() ? "learner" : member.getName())
                        .sorted()
                        .toList();
        require(names.equals(IntStream.range(0, voters).mapToObj(n -> "app-" + n).toList()), names);
    }

    private void increment(Client client) {
        try (var lock = client.lock("counter-lock", Duration.ofMinutes(1))) {
            require(lock.fencingToken() > lastToken, lock);
            lastToken = lock.fencingToken();
            String stored =
                    client.kv().get("counter").map(kv -> kv.getValue().toStringUtf8()).orElse("0");
            require(stored.equals(Integer.toString(count)), stored + " instead of " + count);
            lock.txn().put("counter", Integer.toString(++count)).commit();
        }
    }

    private void awaitRemoval(Instance instance) {
        await(() -> {
            try {
                instance.client().kv().get("counter");
                return false;
            } catch (StatusRuntimeException e) {
                return e.getStatus().getCode() == Status.Code.FAILED_PRECONDITION;
            }
        });
        require(!instance.isReady(), "a removed voter is ready");
    }

    private void resize(int size) throws IOException {
        voters = size;
        for (int n = 0; n < INSTANCES; n++) {
            Path next = Files.writeString(home(n).resolve("next"), "size=" + size);
            Files.move(next, home(n).resolve("membership"), StandardCopyOption.ATOMIC_MOVE);
        }
    }

    private void start(int from, int to) throws IOException {
        for (int n = from; n < to; n++) instances[n] = Instance.start(n, home(n));
    }

    private void restart(int from, int to) throws IOException {
        Arrays.stream(instances, from, to).forEach(Instance::close);
        start(from, to);
    }

    private void moveData(int ordinal, String name) throws IOException {
        Files.move(home(ordinal).resolve("data"), home(ordinal).resolve(name));
    }

    private Path home(int ordinal) {
        return directory.resolve("app-" + ordinal);
    }

    private void await(BooleanSupplier condition) {
        long deadline = System.nanoTime() + Duration.ofMinutes(2).toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError(
                        Arrays.stream(instances, 0, voters)
                                .map(instance -> instance.member().orElseThrow().readiness())
                                .toList());
            }
            LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
        }
    }

    private static void require(boolean condition, Object details) {
        if (!condition) throw new AssertionError(details);
    }
}
