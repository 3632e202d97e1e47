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
    private static final String MEMBERS_PREFIX = "/0/members/";
    private static final String REMOVED_MEMBERS_PREFIX = "/0/removed_members/";
    private static final String VERSION_PATH = "/0/version";
    private static final String RAFT_ATTRIBUTES_SUFFIX = "/raftAttributes";
    private static final String ATTRIBUTES_SUFFIX = "/attributes";
    private static final byte[] VERSION_KEY = utf8("clusterVersion");
    private static final byte[] DOWNGRADE_KEY = utf8("downgrade");

    static EtcdMembership fromBuckets(ReadView view) {
        List<Member> members = new ArrayList<>();
        try (Cursor cursor = view.cursor(Keyspaces.MEMBERS, null, null, false)) {
            while (cursor.next()) members.add(MemberJson.read(cursor.value()));
        }
        List<String> removed = new ArrayList<>();
        try (Cursor cursor = view.cursor(Keyspaces.MEMBERS_REMOVED, null, null, false)) {
            while (cursor.next()) removed.add(decodeUtf8(cursor.key()));
        }
        byte[] version = view.get(Keyspaces.CLUSTER, VERSION_KEY);
        return new EtcdMembership(members, removed, version == null ? "" : decodeUtf8(version));
    }

    static EtcdMembership fromV2Keys(Map<String, String> v2Keys) {
        List<Member> members = new ArrayList<>();
        List<String> removed = new ArrayList<>();
        for (String path : v2Keys.keySet()) {
            if (path.startsWith(REMOVED_MEMBERS_PREFIX)) {
                removed.add(path.substring(REMOVED_MEMBERS_PREFIX.length()));
            }
            if (path.startsWith(MEMBERS_PREFIX) && path.endsWith(RAFT_ATTRIBUTES_SUFFIX)) {
                int end = path.lastIndexOf('/');
                if (end <= MEMBERS_PREFIX.length()) {
                    throw new IllegalArgumentException(path + " has no member ID");
                }
                members.add(readMember(path.substring(MEMBERS_PREFIX.length(), end), v2Keys));
            }
        }
        return new EtcdMembership(members, removed, v2Keys.getOrDefault(VERSION_PATH, ""));
    }

    private static Member readMember(String id, Map<String, String> v2Keys) {
        // The caller derived the ID from this key, so the key exists.
        String raftAttributes =
                Objects.requireNonNull(v2Keys.get(MEMBERS_PREFIX + id + RAFT_ATTRIBUTES_SUFFIX));
        Member raftFields = MemberJson.read(utf8(raftAttributes));
        Member attributes =
                MemberJson.read(
                        utf8(v2Keys.getOrDefault(MEMBERS_PREFIX + id + ATTRIBUTES_SUFFIX, "{}")));
        return new Member(
                Long.parseUnsignedLong(id, 16),
                attributes.name(),
                raftFields.peerUrls(),
                attributes.clientUrls(),
                raftFields.learner());
    }

    EtcdReleaseLine releaseLine() {
        return EtcdReleaseLine.of(version);
    }

    /** Returns whether a Raft configuration has exactly the same voters and learners. */
    boolean matches(ConfState conf) {
        return memberIds(false).equals(Set.copyOf(conf.voters()))
                && memberIds(true).equals(Set.copyOf(conf.learners()));
    }

    private Set<Long> memberIds(boolean learners) {
        return members.stream()
                .filter(member -> member.learner() == learners)
                .map(Member::id)
                .collect(Collectors.toSet());
    }

    /** Returns the v2 store entries, by path. */
    SortedMap<String, String> toV2Keys() {
        SortedMap<String, String> v2Keys = new TreeMap<>();
        for (Member member : members) {
            String path = MEMBERS_PREFIX + Long.toHexString(member.id());
            JsonWriter raftAttributes = beginObjectWithUrls("peerURLs", member.peerUrls());
            if (member.learner()) raftAttributes.name("isLearner").value(true);
            v2Keys.put(path + RAFT_ATTRIBUTES_SUFFIX, raftAttributes.endObject().toString());
            if (member.name().isEmpty()) continue;
            JsonWriter attributes = beginObjectWithUrls("clientURLs", member.clientUrls());
            v2Keys.put(
                    path + ATTRIBUTES_SUFFIX,
                    attributes.name("name").value(member.name()).endObject().toString());
        }
        removed.forEach(id -> v2Keys.put(REMOVED_MEMBERS_PREFIX + id, ""));
        if (!version.isEmpty()) v2Keys.put(VERSION_PATH, version);
        return v2Keys;
    }

    private static JsonWriter beginObjectWithUrls(String name, List<String> urls) {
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
        Map<byte[], byte[]> clusterBucket = new TreeMap<>(Arrays::compareUnsigned);
        if (!version.isEmpty()) clusterBucket.put(VERSION_KEY, utf8(version));
        clusterBucket.computeIfAbsent(DOWNGRADE_KEY, key -> buckets.get(Keyspaces.CLUSTER, key));
        return Map.of(
                Keyspaces.MEMBERS,
                currentMembers,
                Keyspaces.MEMBERS_REMOVED,
                removedMembers,
                Keyspaces.CLUSTER,
                clusterBucket);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String decodeUtf8(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
