package io.quorate.e2e.framework;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The members of one cluster, started with the flags that etcd's users give, and the real etcdctl
 * to talk to them.
 */
public final class Cluster {
    private static final long TIMEOUT_SECONDS = 90;
    private static final Pattern MEMBER = Pattern.compile("\"member_id\":(\\d+)");
    private static final Pattern LEADER = Pattern.compile("\"leader\":(\\d+)");
    private static final Pattern HASH = Pattern.compile("\"hash\":(\\d+)");

    private final Members processes;
    private final Path executable;
    private final Map<String, Member> members = new TreeMap<>();
    private List<String> etcdctlFlags = List.of();
    private boolean secure;

    public Cluster(Members processes, Path executable) {
        this.processes = processes;
        this.executable = executable;
    }

    /** Asks for TLS at all addresses of members yet to come; etcdctl gets these flags. */
    public Cluster withTls(String... flags) {
        secure = true;
        etcdctlFlags = List.of(flags);
        return this;
    }

    /** A founding member with flags of its own, not yet started. */
    public Cluster withMember(String name, String... flags) {
        members.put(name, create(name, flags));
        return this;
    }

    private Member create(String name, String... flags) {
        Member member = processes.create(name, executable, flags).asClusterMember();
        return secure ? member.withTls() : member;
    }

    /** Gives all members the same initial cluster, without starting them. */
    public Cluster configureInitialCluster() {
        String initialCluster =
                members.entrySet().stream()
                        .map(entry -> entry.getKey() + "=" + entry.getValue().peerUrl())
                        .collect(Collectors.joining(","));
        members.forEach((name, member) ->
                member.addFlags(
                        "--name",
                        name,
                        "--initial-cluster",
                        initialCluster,
                        "--initial-cluster-token",
                        "checks",
                        "--initial-cluster-state",
                        "new"));
        return this;
    }

    /** Founds the cluster and waits until all members serve. */
    public Cluster start() {
        configureInitialCluster();
        List<CompletableFuture<String>> ready = new ArrayList<>();
        for (Member member : members.values()) {
            ready.add(member.whenReady());
            member.launch();
        }
        int i = 0;
        for (Member member : members.values()) member.await(ready.get(i++));
        return this;
    }

    public Member member(String name) {
        return members.get(name);
    }

    /** Takes part in {@link #etcdctl} no more. */
    public void forget(String name) {
        members.remove(name);
    }

    /**
     * Adds a member with {@code etcdctl member add} and prepares a process with the variables that
     * it prints, as its users do.
     */
    public Member add(String name, String... flags) {
        return add(name, false, flags);
    }

    /** As {@link #add}, for a learner. */
    public Member addLearner(String name, String... flags) {
        return add(name, true, flags);
    }

    private Member add(String name, boolean learner, String... flags) {
        Member joining = create(name, flags);
        Exec.Result added =
                etcdctlWithRetry(
                        "unhealthy cluster",
                        "member",
                        "add",
                        name,
                        "--learner=" + learner,
                        "--peer-urls=" + joining.peerUrl());
        assertEquals(0, added.exitCode(), added::stderr);
        Matcher variable = Pattern.compile("(ETCD_[A-Z_]+)=\"([^\"]*)\"").matcher(added.stdout());
        while (variable.find()) {
            // It would win over the flag that names the same.
            if (!variable.group(1).equals("ETCD_INITIAL_ADVERTISE_PEER_URLS")) {
                joining.withEnv(variable.group(1), variable.group(2));
            }
        }
        members.put(name, joining);
        return joining;
    }

    /** Runs etcdctl with the endpoints of all members that run. */
    public Exec.Result etcdctl(String... args) {
        String endpoints =
                members.values().stream()
                        .filter(Member::isAlive)
                        .map(Member::endpoint)
                        .collect(Collectors.joining(","));
        return run(endpoints, args);
    }

    /** Runs etcdctl at one member only. */
    public Exec.Result etcdctlAt(Member member, String... args) {
        return run(member.endpoint(), args);
    }

    private Exec.Result run(String endpoints, String... args) {
        List<String> command = new ArrayList<>();
        command.add(Binaries.etcdctl37().toString());
        command.add("--endpoints=" + endpoints);
        // Longer than its own five seconds; the words may say another one, and the last counts.
        command.addAll(List.of("--command-timeout=30s", "--dial-timeout=30s"));
        command.addAll(etcdctlFlags);
        command.addAll(List.of(args));
        return Exec.run(command, Map.of(), "");
    }

    /** As {@link #etcdctl}, again and again while it fails with this text. */
    public Exec.Result etcdctlWithRetry(String transientError, String... args) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
        while (true) {
            Exec.Result result = etcdctl(args);
            boolean isTransient =
                    result.exitCode() != 0 && result.stderr().contains(transientError);
            if (!isTransient || System.nanoTime() - deadline > 0) return result;
        }
    }

    /** Writes, and fails with the logs of all members when that fails. */
    public void put(String key, String value) {
        putWithRetry(() -> etcdctl("put", key, value));
    }

    /** As above, at one member only. */
    public void putAt(Member member, String key, String value) {
        putWithRetry(() -> etcdctlAt(member, "put", key, value));
    }

    /** What a leader takes along that is none any more is told so, as by etcd, and put again. */
    private void putWithRetry(Supplier<Exec.Result> attempt) {
        List<Exec.Result> results = new ArrayList<>();
        await(() -> {
            results.add(attempt.get());
            String error = results.getLast().stderr();
            return !error.contains("etcdserver: request timed out")
                    && !error.contains("etcdserver: leader changed");
        });
        Exec.Result put = results.getLast();
        assertEquals(0, put.exitCode(), () -> put.stderr() + diagnostics());
    }

    /** Reads linearizably at one member. */
    public String get(Member member, String key) {
        Exec.Result result =
                etcdctlAt(member, "get", key, "--print-value-only", "--command-timeout=30s");
        assertEquals(0, result.exitCode(), () -> result.stderr() + diagnostics());
        return result.stdout().strip();
    }

    /** The member that all of these agree to be the leader; waits for it. */
    public Member leader() {
        List<Member> found = new ArrayList<>();
        await(() -> {
            found.clear();
            Map<String, Member> byId = new TreeMap<>();
            Map<String, String> leaders = new TreeMap<>();
            for (Member member : members.values()) {
                if (!member.isAlive()) continue;
                Exec.Result status =
                        etcdctlAt(
                                member, "endpoint", "status", "-w", "json", "--command-timeout=2s");
                Matcher id = MEMBER.matcher(status.stdout());
                Matcher leader = LEADER.matcher(status.stdout());
                if (!id.find()) continue;
                byId.put(id.group(1), member);
                leaders.put(id.group(1), leader.find() ? leader.group(1) : "none");
            }
            if (leaders.values().stream().distinct().count() != 1) return false;
            Member leader = byId.get(leaders.values().iterator().next());
            if (leader != null) found.add(leader);
            return leader != null;
        });
        return found.getFirst();
    }

    /** The id of a member as etcdctl prints it. */
    public String id(Member member) {
        Matcher line =
                Pattern.compile("(?m)^([0-9a-f]+), started,.*" + Pattern.quote(member.peerUrl()))
                        .matcher(etcdctl("member", "list").stdout());
        assertTrue(line.find());
        return line.group(1);
    }

    /** Any member that runs, but this. */
    public Member otherThan(Member excluded) {
        return members.values().stream()
                .filter(member -> member != excluded && member.isAlive())
                .findFirst()
                .orElseThrow();
    }

    /** Waits until the hashes of all members are the same (T24); fails when they never are. */
    public void awaitSameHash() {
        await(() -> {
            Exec.Result hashes =
                    etcdctl("endpoint", "hashkv", "-w", "json", "--command-timeout=30s");
            List<String> values = new ArrayList<>();
            Matcher hash = HASH.matcher(hashes.stdout());
            while (hash.find()) values.add(hash.group(1));
            long running = members.values().stream().filter(Member::isAlive).count();
            return values.size() == running && values.stream().distinct().count() == 1;
        });
    }

    /** Waits for what is going to be true; fails with the logs of all members. */
    public void await(BooleanSupplier condition) {
        await(condition, this::diagnostics);
    }

    /** As above, and fails with what the report says. */
    public static void await(BooleanSupplier condition, Supplier<String> diagnostics) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("it did not become so" + diagnostics.get());
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
        }
    }

    public String diagnostics() {
        return members.values().stream().map(Member::diagnostics).collect(Collectors.joining());
    }
}
