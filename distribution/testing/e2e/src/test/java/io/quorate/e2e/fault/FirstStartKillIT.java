package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.file.Path;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Kills a member with SIGKILL at a step of its first start; the same command line must then start
 * it. A step is a directory creation, a rename or an fsync; see {@link StepKiller}.
 *
 * <p>By default each test kills at one random step ({@code -Dseed=N}). {@code
 * -Dfirststart.stride=1} kills at every step, a larger stride at every Nth; {@code
 * -Dfirststart.storage=xodus} selects the storage plugin.
 */
@Tag("nightly")
final class FirstStartKillIT {
    private static final int STRIDE = Integer.getInteger("firststart.stride", 0);
    private static final String STORAGE = System.getProperty("firststart.storage", "file");
    private static final int MAX_RANDOM_STEP = 60;
    private static final Pattern MEMBER_ADDED = Pattern.compile("Member +([0-9a-f]+) added");

    @RegisterExtension final Members members = Members.perTest();

    /** One kill and restart. */
    private interface Round {
        /** Returns false if the member became ready before it reached the step. */
        boolean run(int step) throws Exception;
    }

    @Test
    void bootstrapResumesAfterAKill() throws Exception {
        runAtKillSteps(
                "bootstrap",
                step -> {
                    Member member = createMember();
                    boolean stepReached = killAndRestart(member, step);
                    etcdctl(member, "put", "key", "value");
                    member.kill();
                    return stepReached;
                });
    }

    @Test
    void discoveryResumesAfterAKill() throws Exception {
        Member service = members.start("service", Binaries.quorate());
        runAtKillSteps(
                "discovery",
                step -> {
                    etcdctl(service, "put", "/_etcd/registry/t" + step + "/_config/size", "1");
                    Member member =
                            createMember()
                                    .asClusterMember()
                                    .addFlags(
                                            "--name=m1",
                                            "--discovery-token=t" + step,
                                            "--discovery-endpoints=http://" + service.endpoint());
                    boolean stepReached = killAndRestart(member, step);
                    etcdctl(member, "put", "key", "value");
                    member.kill();
                    return stepReached;
                });
    }

    @Test
    void joinBySnapshotResumesAfterAKill() throws Exception {
        Member leader =
                members.start(
                        "leader",
                        Binaries.quorate(),
                        "--snapshot-count=1",
                        "--snapshot-catchup-entries=1");
        // Write enough entries to trigger a checkpoint and log truncation, so that a new member
        // needs a snapshot.
        for (int i = 0; i < 30; i++) etcdctl(leader, "put", "key", "value");
        runAtKillSteps(
                "join by snapshot",
                step -> {
                    Member joiningMember = createMember().asClusterMember();
                    Matcher addedMatcher =
                            MEMBER_ADDED.matcher(
                                    etcdctl(
                                            leader,
                                            "member",
                                            "add",
                                            "m2",
                                            "--learner",
                                            "--peer-urls=" + joiningMember.peerUrl()));
                    assertTrue(addedMatcher.find());
                    joiningMember.addFlags(
                            "--name=m2",
                            "--initial-cluster-state=existing",
                            "--initial-cluster=m1="
                                    + leader.peerUrl()
                                    + ",m2="
                                    + joiningMember.peerUrl());
                    boolean stepReached = killAndRestart(joiningMember, step);
                    assertTrue(
                            joiningMember.log().contains("receiving database snapshot"),
                            joiningMember::diagnostics);
                    assertEquals(
                            "key\nvalue\n",
                            etcdctl(joiningMember, "get", "key", "--consistency=s"));
                    assertEquals(1, joiningMember.metric("etcd_server_is_learner"));
                    joiningMember.kill();
                    etcdctl(leader, "member", "remove", addedMatcher.group(1));
                    return stepReached;
                });
    }

    @Test
    void forceNewClusterResumesAfterAKill() throws Exception {
        Member member = createMember();
        member.start();
        etcdctl(member, "put", "key", "value");
        member.addFlags("--force-new-cluster");
        runAtKillSteps(
                "--force-new-cluster",
                step -> {
                    // Adding a second voter that never starts makes the cluster lose its quorum.
                    etcdctl(
                            member,
                            "member",
                            "add",
                            "lost",
                            "--peer-urls=http://127.0.0.1:" + Member.freePort());
                    member.kill();
                    boolean stepReached = killAndRestart(member, step);
                    assertEquals("key\nvalue\n", etcdctl(member, "get", "key"));
                    assertEquals(1, etcdctl(member, "member", "list").lines().count());
                    return stepReached;
                });
    }

    @Test
    void takeoverResumesAfterAKill() throws Exception {
        runAtKillSteps(
                "takeover",
                step -> {
                    Member etcd =
                            members.start("etcd", Binaries.etcd37(), "--backend-batch-interval=1h");
                    etcdctl(etcd, "put", "key", "value");
                    etcd.kill();
                    Member member = createMember(etcd.directory());
                    boolean stepReached = killAndRestart(member, step);
                    assertEquals("key\nvalue\n", etcdctl(member, "get", "key"));
                    member.kill();
                    return stepReached;
                });
    }

    private Member createMember() {
        return createMember(members.newDirectory("member"));
    }

    private Member createMember(Path directory) {
        return members.createIn(
                directory,
                "member",
                Binaries.quorate(),
                "--storage-log=" + STORAGE,
                "--storage-state=" + STORAGE);
    }

    private static void runAtKillSteps(String scenario, Round round) throws Exception {
        if (STRIDE == 0) {
            long seed = Long.getLong("seed", System.nanoTime());
            int step = 1 + new Random(seed).nextInt(MAX_RANDOM_STEP);
            System.out.println(scenario + ": seed " + seed + ", step " + step);
            round.run(step);
            return;
        }
        int kills = 0;
        while (round.run(1 + kills * STRIDE)) kills++;
        System.out.println(scenario + ": killed at " + kills + " steps");
        assertTrue(kills > 0, "the member reached no step");
    }

    private static boolean killAndRestart(Member member, int step) throws Exception {
        boolean stepReached = StepKiller.launchAndKill(member, step);
        member.start();
        return stepReached;
    }

    private static String etcdctl(Member member, String... arguments) {
        return member.etcdctl(arguments).output();
    }
}
