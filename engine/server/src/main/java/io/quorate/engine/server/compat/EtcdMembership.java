package io.quorate.engine.server.compat;

import io.quorate.api.common.JsonWriter;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.state.compat.EtcdReleaseLine;
import io.quorate.engine.state.membership.MemberJson;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The cluster membership and version in an etcd snapshot. A snapshot stores them twice: in bbolt
 * buckets, which etcd 3.6 and later read, and in the v2 store, which etcd 3.5 reads.
 *
 * @param removed the hexadecimal IDs of removed members
 * @param version the cluster version; empty until it is decided
 */
record EtcdMembership(List<Member> members, List<String> removed, String version) {
    private static final String MEMBERS = "/0/members/";
    private static final String REMOVED = "/0/removed_members/";
    private static final String VERSION = "/0/version";
    private static final String RAFT_ATTRIBUTES = "/raftAttributes";
    private static final String ATTRIBUTES = "/attributes";
    private static final byte[] VERSION_KEY = utf8("clusterVersion");
    private static final byte[] DOWNGRADE_KEY = utf8("downgrade");

    static EtcdMembership fromBuckets(ReadView view) {
        List<Member> members = new ArrayList<>();
        try (Cursor cursor = view.cursor(Keyspaces.MEMBERS, null, null, false)) {
            while (cursor.next()) members.add(MemberJson.read(cursor.value()));
        }
        List<String> removed = new ArrayList<>();
        try (Cursor cursor = view.cursor(Keyspaces.MEMBERS_REMOVED, null, null, false)) {
            while (cursor.next()) removed.add(text(cursor.key()));
        }
        byte[] version = view.get(Keyspaces.CLUSTER, VERSION_KEY);
        return new EtcdMembership(members, removed, version == null ? "" : text(version));
    }

    static EtcdMembership fromV2Files(Map<String, String> files) {
        List<Member> members = new ArrayList<>();
        List<String> removed = new ArrayList<>();
        for (String path : files.keySet()) {
            if (path.startsWith(REMOVED)) removed.add(path.substring(REMOVED.length()));
            if (path.startsWith(MEMBERS) && path.endsWith(RAFT_ATTRIBUTES)) {
                int end = path.lastIndexOf('/');
                if (end <= MEMBERS.length()) {
                    throw new IllegalArgumentException(path + " has no member ID");
                }
                members.add(member(path.substring(MEMBERS.length(), end), files));
            }
        }
        return new EtcdMembership(members, removed, files.getOrDefault(VERSION, ""));
    }

    private static Member member(String id, Map<String, String> files) {
        // The caller derived the ID from this path, so it exists.
        String raftAttributes = Objects.requireNonNull(files.get(MEMBERS + id + RAFT_ATTRIBUTES));
        Member raft = MemberJson.read(utf8(raftAttributes));
        Member attributes =
                MemberJson.read(utf8(files.getOrDefault(MEMBERS + id + ATTRIBUTES, "{}")));
        return new Member(
                Long.parseUnsignedLong(id, 16),
                attributes.name(),
                raft.peerUrls(),
                attributes.clientUrls(),
                raft.learner());
    }

    EtcdReleaseLine generation() {
        return EtcdReleaseLine.of(version);
    }

    /** Returns whether a Raft configuration has exactly the same voters and learners. */
    boolean matches(ConfState raft) {
        return ids(false).equals(Set.copyOf(raft.voters()))
                && ids(true).equals(Set.copyOf(raft.learners()));
    }

    private Set<Long> ids(boolean learners) {
        return members.stream()
                .filter(member -> member.learner() == learners)
                .map(Member::id)
                .collect(Collectors.toSet());
    }

    /** Returns the v2 store entries, by path. */
    SortedMap<String, String> toV2Files() {
        SortedMap<String, String> files = new TreeMap<>();
        for (Member member : members) {
            String path = MEMBERS + Long.toHexString(member.id());
            JsonWriter raft = objectWith("peerURLs", member.peerUrls());
            if (member.learner()) raft.name("isLearner").value(true);
            files.put(path + RAFT_ATTRIBUTES, raft.endObject().toString());
            if (member.name().isEmpty()) continue;
            JsonWriter attributes = objectWith("clientURLs", member.clientUrls());
            files.put(
                    path + ATTRIBUTES,
                    attributes.name("name").value(member.name()).endObject().toString());
        }
        removed.forEach(id -> files.put(REMOVED + id, ""));
        if (!version.isEmpty()) files.put(VERSION, version);
        return files;
    }

    private static JsonWriter objectWith(String name, List<String> urls) {
        JsonWriter json = JsonWriter.goCompatible().beginObject().name(name).beginArray();
        urls.forEach(json::value);
        return json.endArray();
    }

    /**
     * Returns the sorted contents of the three membership buckets.
     *
     * @param buckets supplies the downgrade record, which the v2 store does not contain
     */
    Map<Keyspace, Map<byte[], byte[]>> toBuckets(ReadView buckets) {
        Map<byte[], byte[]> currentMembers = new TreeMap<>(Arrays::compareUnsigned);
        for (Member member : members) {
            currentMembers.put(utf8(Long.toHexString(member.id())), MemberJson.write(member));
        }
        Map<byte[], byte[]> removedMembers = new TreeMap<>(Arrays::compareUnsigned);
        for (String id : removed) removedMembers.put(utf8(id), utf8("removed"));
        Map<byte[], byte[]> cluster = new TreeMap<>(Arrays::compareUnsigned);
        if (!version.isEmpty()) cluster.put(VERSION_KEY, utf8(version));
        cluster.computeIfAbsent(DOWNGRADE_KEY, key -> buckets.get(Keyspaces.CLUSTER, key));
        return Map.of(
                Keyspaces.MEMBERS,
                currentMembers,
                Keyspaces.MEMBERS_REMOVED,
                removedMembers,
                Keyspaces.CLUSTER,
                cluster);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
