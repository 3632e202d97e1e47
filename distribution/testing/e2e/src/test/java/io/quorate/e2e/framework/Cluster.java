package io.quorate.e2e.framework;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.testing.Wait;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A cluster of server processes, configured with the usual etcd flags and driven by etcd's own
 * etcdctl.
 */
public final class Cluster {
    private static final Pattern MEMBER_ID = Pattern.compile("\"member_id\":(\\d+)");
    private static final Pattern LEADER = Pattern.compile("\"leader\":(\\d+)");
    private static final Pattern HASH = Pattern.compile("\"hash\":(\\d+)");

    private final Members memberFactory;
    private final Path executable;
    private final Map<String, Member> members = new TreeMap<>();
    private List<String> etcdctlFlags = List.of();
    private boolean useTls;

    public Cluster(Members memberFactory, Path executable) {
        this.memberFactory = memberFactory;
        this.executable = executable;
    }

    /** Makes members that are added later use TLS URLs, and passes these flags to etcdctl. */
    public Cluster withTls(String... flags) {
        useTls = true;
        etcdctlFlags = List.of(flags);
        return this;
    }

    /** Adds an initial member with its own flags, without starting it. */
    public Cluster withMember(String name, String... flags) {
        members.put(name, createMember(name, flags));
        return this;
    }

    private Member createMember(String name, String... flags) {
        Member member = memberFactory.create(name, executable, flags).asClusterMember();
        return useTls ? member.withTls() : member;
    }

    /** Gives all members the same {@code --initial-cluster}, without starting them. */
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

    /** Bootstraps the cluster and waits until all members are ready. */
    public Cluster start() {
        configureInitialCluster();
        Member.startAll(members.values());
        return this;
    }

    public Member member(String name) {
        return members.get(name);
    }

    /** Removes a member from the endpoints that {@link #etcdctl} uses. */
    public void excludeMember(String name) {
        members.remove(name);
    }

    /**
     * Runs {@code etcdctl member add} and returns an unstarted member with the environment
     * variables that it prints.
     */
    public Member addMember(String name, String... flags) {
        return addMember(name, false, flags);
    }

    /** Like {@link #addMember}, but adds a learner. */
    public Member addLearner(String name, String... flags) {
        return addMember(name, true, flags);
    }

    private Member addMember(String name, boolean learner, String... flags) {
        Member newMember = createMember(name, flags);
        Exec.Result addResult =
                etcdctlWithRetry(
                        "unhealthy cluster",
                        "member",
                        "add",
                        name,
                        "--learner=" + learner,
                        "--peer-urls=" + newMember.peerUrl());
        assertEquals(0, addResult.exitCode(), addResult::stderr);
        Matcher variable =
                Pattern.compile("(ETCD_[A-Z_]+)=\"([^\"]*)\"").matcher(addResult.stdout());
        while (variable.find()) {
            // Skip ETCD_INITIAL_ADVERTISE_PEER_URLS, which would conflict with the flag that the
            // member already has.
            if (!variable.group(1).equals("ETCD_INITIAL_ADVERTISE_PEER_URLS")) {
                newMember.withEnv(variable.group(1), variable.group(2));
            }
        }
        members.put(name, newMember);
        return newMember;
    }

    /** Runs etcdctl with the endpoints of all running members. */
    public Exec.Result etcdctl(String... args) {
        String endpoints =
                members.values().stream()
                        .filter(Member::isAlive)
                        .map(Member::endpoint)
                        .collect(Collectors.joining(","));
        return runEtcdctl(endpoints, args);
    }

    /** Runs etcdctl against one member. */
    public Exec.Result etcdctlAt(Member member, String... args) {
        return runEtcdctl(member.endpoint(), args);
    }

    private Exec.Result runEtcdctl(String endpoints, String... args) {
        List<String> command =
                new ArrayList<>(
                        List.of(Binaries.etcdctl37().toString(), "--endpoints=" + endpoints));
        command.addAll(etcdctlFlags);
        command.addAll(List.of(args));
        return Exec.runEtcdctl(command, Map.of(), "");
    }

    /** Like {@link #etcdctl}, but retries while the command fails with the given error. */
    public Exec.Result etcdctlWithRetry(String transientError, String... args) {
        return Wait.value(
                () ->
                        Optional.of(etcdctl(args))
                                .filter(result ->
                                        result.exitCode() == 0
                                                || !result.stderr().contains(transientError)),
                this::diagnostics);
    }

    /** Puts a key. A failure includes the logs of all members. */
    public void put(String key, String value) {
        putWithRetry(() -> etcdctl("put", key, value));
    }

    /** Like {@link #put}, but through one member. */
    public void putAt(Member member, String key, String value) {
        putWithRetry(() -> etcdctlAt(member, "put", key, value));
    }

    /** Retries a put that was lost in a leader change, which happens with etcd too. */
    private void putWithRetry(Supplier<Exec.Result> attempt) {
        List<Exec.Result> results = new ArrayList<>();
        await(() -> {
            results.add(attempt.get());
            String error = results.getLast().stderr();
            return !error.contains("etcdserver: request timed out")
                    && !error.contains("etcdserver: leader changed");
        });
        Exec.Result lastResult = results.getLast();
        assertEquals(0, lastResult.exitCode(), () -> lastResult.stderr() + diagnostics());
    }

    /** Reads a key linearizably from one member. */
    public String get(Member member, String key) {
        Exec.Result result = etcdctlAt(member, "get", key, "--print-value-only");
        assertEquals(0, result.exitCode(), () -> result.stderr() + diagnostics());
        return result.stdout().strip();
    }

    /**
     * Waits until all running members agree on a leader, and returns it.
     *
     * @param credentials the flags that etcdctl needs while auth is enabled
     */
    public Member awaitLeader(String... credentials) {
        List<String> command =
                new ArrayList<>(
                        List.of("endpoint", "status", "-w", "json", "--command-timeout=2s"));
        command.addAll(List.of(credentials));
        List<Member> agreedLeader = new ArrayList<>();
        await(() -> {
            agreedLeader.clear();
            Map<String, Member> membersById = new TreeMap<>();
            Map<String, String> leaderIdsByMemberId = new TreeMap<>();
            for (Member member : members.values()) {
                if (!member.isAlive()) continue;
                Exec.Result status = etcdctlAt(member, command.toArray(String[]::new));
                Matcher id = MEMBER_ID.matcher(status.stdout());
                Matcher leader = LEADER.matcher(status.stdout());
                if (!id.find()) continue;
                membersById.put(id.group(1), member);
                leaderIdsByMemberId.put(id.group(1), leader.find() ? leader.group(1) : "none");
            }
            if (leaderIdsByMemberId.values().stream().distinct().count() != 1) return false;
            Member leader = membersById.get(leaderIdsByMemberId.values().iterator().next());
            if (leader != null) agreedLeader.add(leader);
            return leader != null;
        });
        return agreedLeader.getFirst();
    }

    /** Returns a member's ID as etcdctl prints it. */
    public String memberId(Member member) {
        Matcher line =
                Pattern.compile("(?m)^([0-9a-f]+), started,.*" + Pattern.quote(member.peerUrl()))
                        .matcher(etcdctl("member", "list").stdout());
        assertTrue(line.find());
        return line.group(1);
    }

    /** Returns any running member except the given one. */
    public Member anyMemberExcept(Member excluded) {
        return members.values().stream()
                .filter(member -> member != excluded && member.isAlive())
                .findFirst()
                .orElseThrow();
    }

    /** Waits until all running members have the same KV hash. */
    public void awaitSameHash() {
        await(() -> {
            Exec.Result hashKvResult = etcdctl("endpoint", "hashkv", "-w", "json");
            List<String> hashValues = new ArrayList<>();
            Matcher hash = HASH.matcher(hashKvResult.stdout());
            while (hash.find()) hashValues.add(hash.group(1));
            long runningCount = members.values().stream().filter(Member::isAlive).count();
            return hashValues.size() == runningCount && hashValues.stream().distinct().count() == 1;
        });
    }

    /** Polls a condition. A timeout fails the test with the logs of all members. */
    public void await(BooleanSupplier condition) {
        Wait.until(condition::getAsBoolean, this::diagnostics);
    }

    public String diagnostics() {
        return members.values().stream().map(Member::diagnostics).collect(Collectors.joining());
    }
}
