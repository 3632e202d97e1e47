package io.quorate.engine.node.membership;

import io.quorate.engine.state.model.Member;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * Computes member and cluster IDs as etcd does: the first 8 bytes of a SHA-1 hash, as an unsigned
 * big-endian integer.
 */
public final class MemberIds {
    private MemberIds() {}

    /** Returns the ID of an initial member of a new cluster. */
    public static long memberId(List<String> peerUrls, String token) {
        return hash(String.join("", peerUrls.stream().sorted().toList()) + token);
    }

    /**
     * Returns the initial members of a new cluster, sorted by ID.
     *
     * @param peerUrls the peer URLs by member name
     */
    public static List<Member> initialMembers(Map<String, List<String>> peerUrls, String token) {
        return peerUrls.entrySet().stream()
                .map(entry ->
                        new Member(
                                memberId(entry.getValue(), token),
                                entry.getKey(),
                                entry.getValue().stream().sorted().toList(),
                                List.of(),
                                false))
                .sorted((a, b) -> Long.compareUnsigned(a.id(), b.id()))
                .toList();
    }

    /** Returns the ID of a member that is added to an existing cluster. */
    public static long joiningMemberId(List<String> peerUrls, long unixSeconds) {
        return memberId(peerUrls, Long.toString(unixSeconds));
    }

    /** Returns the ID of the cluster with these initial members. */
    public static long clusterId(Collection<Long> memberIds) {
        ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES * memberIds.size());
        memberIds.stream().sorted(Long::compareUnsigned).forEach(bytes::putLong);
        return hash(bytes.array());
    }

    private static long hash(String text) {
        return hash(text.getBytes(StandardCharsets.UTF_8));
    }

    private static long hash(byte[] bytes) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-1").digest(bytes);
            return ByteBuffer.wrap(digest).getLong();
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every Java platform has SHA-1", e);
        }
    }
}
