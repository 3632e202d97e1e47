package io.quorate.ctl;

import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.EtcdRelease;
import io.quorate.api.proto.HashKVRequest;
import io.quorate.api.proto.HashKVResponse;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.MemberListRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.StatusResponse;
import io.quorate.api.text.Bytes;
import io.quorate.api.text.MemberUrl;
import io.quorate.cli.Command;
import io.quorate.cli.Exit;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * {@code check migration}: what stands against replacing the next member
 * (docs/operations/migrate-from-etcd.md).
 */
final class MigrationCheck {
    private static final Pattern RELEASE = Pattern.compile("(\\d+\\.\\d+)\\.(\\d{1,6}).*");

    /** By minor release, the first patch that is known to apply entries as we do. */
    private static final Map<String, Integer> PATCH_MIN = Map.of("3.5", 34, "3.6", 14, "3.7", 1);

    /** A compaction between two answers makes hashes incomparable; then all are asked again. */
    private static final int HASH_ATTEMPTS = 3;

    private final Session session;
    private final List<String> obstacles = new ArrayList<>();

    /** A member that has answered. */
    record Seen(String name, String endpoint, StatusResponse status) {}

    private MigrationCheck(Session session) {
        this.session = session;
    }

    static Command command() {
        return Command.leaf(
                "migration",
                "Check whether members of etcd and of Quorate can replace each other",
                call -> new MigrationCheck(Session.open(call)).run());
    }

    private void run() {
        List<Seen> voters = new ArrayList<>();
        for (Member member : members()) {
            ask(member).ifPresent(voters::add);
            member.getPeerURLsList().forEach(url -> ofPeerUrl(url).ifPresent(obstacles::add));
        }
        obstacles.addAll(obstacles(voters));
        if (obstacles.isEmpty()) compareKeys(voters);
        obstacles.forEach(obstacle -> say("FAIL: " + obstacle));
        say(obstacles.isEmpty() ? "PASS" : "FAIL");
        if (!obstacles.isEmpty()) throw Exit.silently(Exit.ERROR);
    }

    private List<Member> members() {
        try (Cluster cluster = session.cluster()) {
            return cluster.read(
                            ClusterGrpc.getMemberListMethod(),
                            MemberListRequest.getDefaultInstance())
                    .getMembersList();
        }
    }

    private Optional<Seen> ask(Member member) {
        String name = (member.getName() + " (" + Long.toHexString(member.getID()) + ")").strip();
        if (member.getClientURLsCount() == 0) {
            return obstacle(name + " has not started; start it or remove it");
        }
        if (member.getIsLearner()) return obstacle(name + " is a learner; promote it or remove it");
        String failure = "";
        for (String endpoint : member.getClientURLsList()) {
            try (Cluster one = session.memberForHealth(endpoint)) {
                StatusResponse status = EndpointCommands.status(one);
                if (status.getHeader().getMemberId() == member.getID()) {
                    say(
                            "%s: release %s, database of %d bytes"
                                    .formatted(name, status.getVersion(), status.getDbSize()));
                    return Optional.of(new Seen(name, endpoint, status));
                }
                failure = "another member is at " + endpoint;
            } catch (CallFailure e) {
                failure = e.getMessage();
            }
        }
        return obstacle(name + " does not answer (" + failure + "); bring it back or remove it");
    }

    private Optional<Seen> obstacle(String text) {
        obstacles.add(text);
        return Optional.empty();
    }

    /** Rejects the peer URLs that etcd accepts and {@code rafthttp} cannot dial. */
    static Optional<String> ofPeerUrl(String url) {
        if (MemberUrl.tryParse(url).filter(parsed -> !parsed.local()).isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                "Quorate cannot reach the peer URL %s; change it to http://HOST:PORT or https://HOST:PORT, by etcdctl member update and in that member's flags"
                        .formatted(url));
    }

    /** What the members' own accounts show, each with the next step. */
    static List<String> obstacles(List<Seen> members) {
        Set<String> found = new LinkedHashSet<>();
        Set<String> minors = new TreeSet<>();
        for (Seen member : members) {
            StatusResponse status = member.status();
            if (status.getLeader() == 0) {
                found.add(member.name() + " has no leader; restore the majority first");
            }
            for (String error : status.getErrorsList()) {
                if (error.contains("alarm")) {
                    found.add(
                            error.strip()
                                    + " is raised; remove its cause and run etcdctl alarm disarm");
                }
            }
            if (status.getDowngradeInfo().getEnabled()) {
                found.add("a downgrade runs; finish it or run etcdctl downgrade cancel");
            }
            // Ours follow whichever release the cluster has.
            if (status.getVersion().equals(EtcdRelease.VERSION)) continue;
            Matcher release = RELEASE.matcher(status.getVersion());
            String is = member.name() + " is etcd " + status.getVersion();
            if (!release.matches() || !PATCH_MIN.containsKey(release.group(1))) {
                found.add(
                        is
                                + "; only 3.5 to 3.7 can be joined, so bring it to one of them or restore a snapshot");
                continue;
            }
            String minor = release.group(1);
            minors.add(minor);
            if (Integer.parseInt(release.group(2)) < PATCH_MIN.get(minor)) {
                found.add(
                        "%s, which applies some transactions differently; upgrade it to %s.%d or later"
                                .formatted(is, minor, PATCH_MIN.get(minor)));
            }
        }
        if (minors.size() > 1) {
            found.add("the members are of the releases " + minors + "; finish the upgrade first");
        }
        return List.copyOf(found);
    }

    private void compareKeys(List<Seen> members) {
        String failure = "they are compacted to different revisions";
        for (int attempt = 0; attempt < HASH_ATTEMPTS; attempt++) {
            try {
                if (compared(members)) return;
            } catch (CallFailure e) {
                failure = e.getMessage();
            }
        }
        obstacles.add(
                "the keys could not be compared ("
                        + failure
                        + "); try again, as root and with a longer --command-timeout");
    }

    /** False when the answers cannot be compared. */
    private boolean compared(List<Seen> members) {
        long revision = 0;
        Set<Long> compactions = new HashSet<>();
        Map<String, String> hashes = new TreeMap<>();
        for (Seen member : members) {
            try (Cluster one = session.member(member.endpoint())) {
                // After a linearizable read the member has all that the first one had.
                RangeRequest any = RangeRequest.newBuilder().setKey(Ranges.key("health")).build();
                long its = one.read(KVGrpc.getRangeMethod(), any).getHeader().getRevision();
                if (revision == 0) revision = its;
                // A hash at a revision that was compacted to may be one from before the compaction.
                var request =
                        HashKVRequest.newBuilder().setRevision(its == revision ? 0 : revision);
                HashKVResponse hash = one.read(MaintenanceGrpc.getHashKVMethod(), request.build());
                if (request.getRevision() == 0 && hash.getHeader().getRevision() != revision) {
                    hash =
                            one.read(
                                    MaintenanceGrpc.getHashKVMethod(),
                                    request.setRevision(revision).build());
                }
                compactions.add(hash.getCompactRevision());
                hashes.put(member.name(), Integer.toUnsignedString(hash.getHash()));
            }
        }
        if (compactions.size() > 1) return false;
        if (Set.copyOf(hashes.values()).size() == 1) {
            say("all members have the same keys at revision " + revision);
        } else {
            obstacles.add(
                    "the hashes at revision %d differ: %s; remove the member that stands alone"
                            .formatted(revision, hashes));
        }
        return true;
    }

    private void say(String line) {
        session.terminal().line(Bytes.ofText(line));
    }
}
