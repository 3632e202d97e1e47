package io.quorate.engine.state.membership;

import static io.quorate.engine.state.Requests.bytes;
import static io.quorate.engine.state.Requests.text;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.state.StateMachineFixture;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;

/** Tests membership changes, the cluster version and their stored formats. */
class MembershipTest {
    private static final Member FIRST_MEMBER =
            new Member(0x8e9e05c52164694dL, "", List.of("http://a:2380"), List.of(), false);

    private static final Member SECOND_MEMBER =
            new Member(7, "", List.of("http://c:2380"), List.of(), false);

    private final StateMachineFixture fixture = new StateMachineFixture();

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    @Tag("DD-05")
    @Tag("ER-16")
    @Tag("ER-17")
    void membersSurviveRestartWithoutChangingRevision() {
        assertEquals(new Result.Done(1), fixture.apply(new Command.MemberAdd(FIRST_MEMBER)));
        List<String> clientUrls = List.of("http://a:2379");
        fixture.apply(new Command.MemberAttributes(FIRST_MEMBER.id(), "one", clientUrls));
        fixture.assertRejected(EtcdError.MEMBER_EXISTS, new Command.MemberAdd(FIRST_MEMBER));
        Member memberWithSameUrl = new Member(5, "", FIRST_MEMBER.peerUrls(), List.of(), true);
        fixture.assertRejected(EtcdError.PEER_URL_EXISTS, new Command.MemberAdd(memberWithSameUrl));
        Member learner = new Member(5, "", List.of("http://b:2380"), List.of(), true);
        fixture.apply(new Command.MemberAdd(learner));
        fixture.restart();
        Member startedMember =
                new Member(FIRST_MEMBER.id(), "one", FIRST_MEMBER.peerUrls(), clientUrls, false);
        assertEquals(List.of(learner, startedMember), fixture.state.membership().members());
        assertEquals(1, fixture.state.revision());
        try (var view = fixture.store.view()) {
            assertEquals(
                    "{\"id\":10276657743932975437,\"peerURLs\":[\"http://a:2380\"],"
                            + "\"name\":\"one\",\"clientURLs\":[\"http://a:2379\"]}",
                    text(view.get(Keyspaces.MEMBERS, bytes("8e9e05c52164694d"))));
            assertEquals(
                    "{\"id\":5,\"peerURLs\":[\"http://b:2380\"],\"isLearner\":true}",
                    text(view.get(Keyspaces.MEMBERS, bytes("5"))));
        }
    }

    @Test
    @Tag("CL-07")
    @Tag("RC-10")
    void removedMemberIdCannotBeReusedButItsUrlsCan() {
        fixture.apply(new Command.MemberAdd(FIRST_MEMBER));
        fixture.apply(new Command.MemberAdd(SECOND_MEMBER));
        fixture.apply(new Command.MemberRemove(FIRST_MEMBER.id()));
        fixture.assertRejected(
                EtcdError.MEMBER_NOT_FOUND, new Command.MemberRemove(FIRST_MEMBER.id()));
        fixture.restart();
        assertEquals(List.of(SECOND_MEMBER), fixture.state.membership().members());
        assertTrue(fixture.state.membership().isRemoved(FIRST_MEMBER.id()));
        fixture.assertRejected(EtcdError.MEMBER_NOT_FOUND, new Command.MemberAdd(FIRST_MEMBER));
        Member replacement = new Member(6, "", FIRST_MEMBER.peerUrls(), List.of(), false);
        fixture.apply(new Command.MemberAdd(replacement));
        assertEquals(List.of(replacement, SECOND_MEMBER), fixture.state.membership().members());
    }

    @Test
    @Tag("CL-07")
    void lastVoterCannotBeRemoved() {
        fixture.apply(new Command.MemberAdd(FIRST_MEMBER));
        fixture.apply(
                new Command.MemberAdd(
                        new Member(5, "", SECOND_MEMBER.peerUrls(), List.of(), true)));
        fixture.assertRejected(
                EtcdError.NOT_ENOUGH_STARTED, new Command.MemberRemove(FIRST_MEMBER.id()));
        fixture.apply(new Command.MemberRemove(5));
        assertEquals(List.of(FIRST_MEMBER), fixture.state.membership().members());
    }

    @Test
    @Tag("CL-08")
    @Tag("RC-08")
    @Tag("T15")
    void updatingPeerUrlsKeepsLearnerStatus() {
        fixture.apply(new Command.MemberAdd(FIRST_MEMBER));
        fixture.apply(
                new Command.MemberAdd(
                        new Member(5, "", List.of("http://b:2380"), List.of(), true)));
        fixture.assertRejected(
                EtcdError.PEER_URL_EXISTS, new Command.MemberUpdate(5, List.of("http://a:2380")));
        fixture.assertRejected(
                EtcdError.MEMBER_NOT_FOUND, new Command.MemberUpdate(9, List.of("http://c:2380")));
        fixture.apply(new Command.MemberUpdate(5, List.of("http://c:2380")));
        fixture.restart();
        assertEquals(
                new Member(5, "", List.of("http://c:2380"), List.of(), true),
                fixture.state.membership().members().getFirst());
    }

    @Test
    @Tag("CL-10")
    @Tag("CL-11")
    @Tag("ER-21")
    void learnerCanBePromotedOnlyOnce() {
        Member learner =
                new Member(5, "b", List.of("http://b:2380"), List.of("http://b:2379"), true);
        fixture.apply(new Command.MemberAdd(learner));
        fixture.assertRejected(EtcdError.MEMBER_NOT_FOUND, new Command.MemberPromote(6));
        fixture.apply(new Command.MemberPromote(5));
        fixture.assertRejected(EtcdError.MEMBER_NOT_LEARNER, new Command.MemberPromote(5));
        fixture.restart();
        assertEquals(
                List.of(new Member(5, "b", learner.peerUrls(), learner.clientUrls(), false)),
                fixture.state.membership().members());
    }

    @Test
    void memberListRoundTripsAsJson() {
        Member learner = new Member(5, "b\"", List.of("http://b:2380"), List.of(), true);
        List<Member> members = List.of(FIRST_MEMBER, learner);
        assertEquals(members, MemberJson.readList(MemberJson.writeList(members)));
        assertEquals(List.of(), MemberJson.readList(bytes("[]")));
        assertThrows(
                StorageException.CorruptionException.class, () -> MemberJson.readList(bytes("[{")));
        assertTrue(MemberJson.isPromotion(MemberJson.writePromotion(5)));
        assertFalse(MemberJson.isPromotion(MemberJson.write(FIRST_MEMBER)));
    }

    @Test
    @Tag("ER-20")
    void rejectsAttributesOfUnknownMember() {
        fixture.assertRejected(
                EtcdError.MEMBER_NOT_FOUND, new Command.MemberAttributes(1, "x", List.of()));
    }

    @Test
    @Tag("DD-05")
    void clusterVersionIsStoredAsPlainText() {
        assertEquals(Optional.empty(), fixture.state.membership().clusterVersion());
        fixture.apply(new Command.ClusterVersion("3.7.0"));
        assertEquals(Optional.of("3.7.0"), fixture.state.membership().clusterVersion());
        fixture.restart();
        assertEquals(Optional.of("3.7.0"), fixture.state.membership().clusterVersion());
        try (var view = fixture.store.view()) {
            assertEquals("3.7.0", text(view.get(Keyspaces.CLUSTER, bytes("clusterVersion"))));
        }
    }

    @Test
    void metaRecordsAreCommittedWithBatch() {
        fixture.state.putMeta("confState", bytes("{}"));
        assertArrayEquals(bytes("{}"), fixture.state.meta("confState"));
        fixture.restart();
        assertArrayEquals(bytes("{}"), fixture.state.meta("confState"));
        fixture.state.putMeta("confState", bytes("{1}"));
        fixture.crash();
        assertArrayEquals(bytes("{}"), fixture.state.meta("confState"));
    }

    @Test
    void jsonEscapingMatchesGo() {
        Member member =
                new Member(1, "a\"\\<&>\u2028\n\u0001é", List.of("x", "y"), List.of(), false);
        String json = text(MemberJson.write(member));
        assertEquals(
                "{\"id\":1,\"peerURLs\":[\"x\",\"y\"],\"name\":"
                        + "\"a\\\"\\\\\\u003c\\u0026\\u003e\\u2028\\n\\u0001é\"}",
                json);
        assertEquals(member, MemberJson.read(bytes(json)));
    }

    @Test
    void jsonReaderIgnoresUnknownFieldsAndWhitespace() {
        String json =
                " { \"new\" : {\"a\":[1,{}],\"b\":null}, \"id\" : 18446744073709551615 ,"
                        + " \"peerURLs\" : null, \"isLearner\": true,\"name\":\"n\" }";
        assertEquals(new Member(-1, "n", List.of(), List.of(), true), MemberJson.read(bytes(json)));
        for (String malformedJson :
                new String[] {"", "[]", "{\"id\":}", "{\"id\":1", "{\"name\":7}"}) {
            assertThrows(
                    StorageException.CorruptionException.class,
                    () -> MemberJson.read(bytes(malformedJson)),
                    () -> "accepted " + malformedJson);
        }
    }
}
