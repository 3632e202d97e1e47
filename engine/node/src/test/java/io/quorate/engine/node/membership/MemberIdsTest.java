package io.quorate.engine.node.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.proposal.RequestIdGenerator;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.state.model.Member;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

class MemberIdsTest {
    @Test
    @Tag("ID-01")
    @Tag("ID-02")
    @Tag("ID-03")
    void matchesEtcdIdsOfThreeMemberCluster() {
        long firstId = MemberIds.memberId(List.of("http://192.168.99.100:2380"), "docker-etcd");
        long secondId = MemberIds.memberId(List.of("http://192.168.99.101:2380"), "docker-etcd");
        long thirdId = MemberIds.memberId(List.of("http://192.168.99.102:2380"), "docker-etcd");
        assertEquals("c88e2cccbb287a01", Long.toHexString(firstId));
        assertEquals("773d30c9fc6640b4", Long.toHexString(secondId));
        assertEquals("cbd7fa8d01297113", Long.toHexString(thirdId));
        assertEquals(
                "f84185fa5f91bdf6",
                Long.toHexString(MemberIds.clusterId(List.of(firstId, secondId, thirdId))));
    }

    @Test
    @Tag("ID-04")
    void matchesEtcdIdsOfDefaultMember() {
        long id = MemberIds.memberId(List.of("http://localhost:2380"), "etcd-cluster");
        assertEquals("8e9e05c52164694d", Long.toHexString(id));
        assertEquals("cdf818194e3a8c32", Long.toHexString(MemberIds.clusterId(List.of(id))));
    }

    @Test
    @Tag("ID-01")
    void memberIdIgnoresPeerUrlOrder() {
        assertEquals(
                MemberIds.memberId(List.of("http://a:1", "http://b:2"), "t"),
                MemberIds.memberId(List.of("http://b:2", "http://a:1"), "t"));
    }

    @Test
    @Tag("ID-01")
    void joiningMemberIdUsesTimeInsteadOfToken() {
        assertEquals(
                MemberIds.memberId(List.of("http://a:1"), "1700000000"),
                MemberIds.joiningMemberId(List.of("http://a:1"), 1_700_000_000));
    }

    @Test
    @Tag("CS-05")
    void initialMembersAreSortedById() {
        NodeConfig config =
                TestMember.memberConfig(
                        "a",
                        Map.of(
                                "a", List.of("http://192.168.99.100:2380"),
                                "b", List.of("http://192.168.99.101:2380"),
                                "c", List.of("http://192.168.99.102:2380")),
                        "docker-etcd");
        assertEquals(
                List.of("b", "a", "c"),
                Bootstrap.initialMembers(config).stream().map(Member::name).toList());
    }

    @Test
    void requestIdsAreUniqueAcrossMembersAndRestarts() {
        Set<Long> seenIds = new HashSet<>();
        for (long memberId : List.of(1L, 2L)) {
            for (long startMillis : List.of(1_700_000_000_000L, 1_700_000_000_001L)) {
                RequestIdGenerator generator = new RequestIdGenerator(memberId, startMillis);
                for (int i = 0; i < 255; i++) {
                    assertEquals(true, seenIds.add(generator.next()));
                }
            }
        }
        assertNotEquals(0, seenIds.iterator().next());
    }

    @Test
    void requestIdStartsWithLowBitsOfMemberId() {
        long id = new RequestIdGenerator(0x1234_5678_9abc_def0L, 1).next();
        assertEquals(0xdef0L, id >>> 48);
        assertEquals((1 << 8) + 1, id & 0xffff_ffffL);
    }
}
