package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.bytes;
import static io.quorate.engine.node.testing.TestMember.putCommand;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnknownFieldSet;

import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.DowngradeVersionTestRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.internal.InternalRaftRequest;
import io.quorate.api.proto.internal.Request;
import io.quorate.api.proto.internal.RequestHeader;
import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.node.apply.LogReplayer;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.codec.MembershipChangeCodec;
import io.quorate.engine.node.membership.Bootstrap;
import io.quorate.engine.node.membership.ClusterVersionMonitor;
import io.quorate.engine.node.proposal.ProposalValidator;
import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.state.EtcdCompatibility;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.StoreHash;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.compat.EtcdApplySettings;
import io.quorate.engine.state.compat.UnsupportedEntryException;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.DowngradeInfo;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.model.Permission;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2Result;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * Applies logs as etcd writes them. Covers the compatibility table in
 * docs/reference/mixed-clusters.md.
 */
final class MixedClusterApplyTest {

    private static final Command V2_WRITE =
            new Command.V2Write(new V2Command.Create("/1/a", "b", false, false, 0, 0));

    private final RaftLog log = new MemoryStorageProvider().openLog(TestStorage.env(null));
    private final StateStore store = new MemoryStorageProvider().openState(TestStorage.env(null));
    private final StateWriter state = StateWriter.open(store);
    private final EtcdCompatibility compatibility = new EtcdCompatibility(state);

    @BeforeEach
    void bootstrapCluster() {
        log.initialize(new LogIdentity(1, 0xa));
        state.setEtcdSettings(new EtcdApplySettings(2, 2));
        apply(memberAdd(0xa, false));
    }

    @Test
    void appliesMemberAttributesAndVersionFromV2Requests() {
        apply(
                v2Request(
                        "PUT",
                        "/0/members/a/attributes",
                        "{\"name\":\"one\",\"clientURLs\":[\"http://c\"]}"));
        apply(v2Request("PUT", "/0/version", "3.5.0"));

        assertEquals(
                List.of(new Member(0xa, "one", List.of("http://p10"), List.of("http://c"), false)),
                state.membership().members());
        assertEquals(Optional.of("3.5.0"), state.membership().clusterVersion());
        assertEquals(3, state.v2Store().index());
    }

    @Test
    void v2WritesAreCheckedOnlyBeforeProposal() {
        setClusterVersion("3.5.0");
        Caller checkedCaller = compatibility.checkBeforeProposal(V2_WRITE, Caller.ANONYMOUS);
        apply(new Command.RaiseAlarm(new Alarm(0xa, Alarm.NOSPACE)));
        append(EntryType.NORMAL, CommandCodec.encode(1, V2_WRITE, checkedCaller));
        apply(v2Request("POST", "/1/queue", "job"));

        assertInstanceOf(V2Result.Found.class, state.v2Store().peek("/1/a"));
        assertInstanceOf(V2Result.Found.class, state.v2Store().peek("/1/queue/%020d".formatted(4)));
        var exception =
                assertThrows(
                        EtcdException.class,
                        () -> compatibility.checkBeforeProposal(V2_WRITE, Caller.ANONYMOUS));
        assertEquals(EtcdError.NO_SPACE, exception.error());
    }

    @Test
    void v2StoreIsDisabledAfterVersion35() {
        setClusterVersion("3.5.0");
        assertEquals(
                Optional.empty(), compatibility.findIncompatibility(V2_WRITE, Caller.ANONYMOUS));

        setClusterVersion("3.6.0");
        apply(memberAdd(0xb, false));

        assertTrue(compatibility.findIncompatibility(V2_WRITE, Caller.ANONYMOUS).isPresent());
        assertEquals(0, state.v2Store().index());
        assertEquals(0, StateWriter.open(store).v2Store().index());
    }

    @Test
    void readOnlyEntriesAreNoOps() {
        StoreHash before = state.storage().hash();
        apply(InternalRaftRequest.newBuilder().setAlarm(AlarmRequest.getDefaultInstance()));
        apply(InternalRaftRequest.newBuilder().setRange(RangeRequest.getDefaultInstance()));
        apply(
                InternalRaftRequest.newBuilder()
                        .setDowngradeVersionTest(DowngradeVersionTestRequest.getDefaultInstance()));
        apply(v2Request("QGET", "/1/a", ""));

        assertEquals(before, state.storage().hash());
        assertEquals(5, state.applied().index());
    }

    @Test
    void leaseTtlIsRaisedToMinimumOnApply() {
        apply(new Command.LeaseGrant(7, 1));
        assertEquals(2, state.leases().get(7).orElseThrow().ttl());
    }

    @Test
    void learnerLimitIsEnforcedOnApply() {
        setClusterVersion("3.5.0");
        apply(memberAdd(0xb, true));
        apply(memberAdd(0xc, true));
        setClusterVersion("3.6.0");
        apply(memberAdd(0xd, true));
        apply(memberAdd(0xe, true));

        assertEquals(
                List.of(0xaL, 0xbL, 0xdL),
                state.membership().members().stream().map(Member::id).toList());
    }

    @Test
    void onlyPlainPeerUrlsAreProposed() {
        var plainUrlUpdate =
                new Command.MemberUpdate(0xa, List.of("http://a-1.b:2380", "https://[::1]:1"));
        assertEquals(
                Optional.empty(),
                compatibility.findIncompatibility(plainUrlUpdate, Caller.ANONYMOUS));

        List<String> socketUrls = List.of("unix://peer:2380");
        var add = new Command.MemberAdd(new Member(0xb, "", socketUrls, List.of(), true));
        assertTrue(compatibility.findIncompatibility(add, Caller.ANONYMOUS).isPresent());
        assertTrue(
                compatibility
                        .findIncompatibility(
                                new Command.MemberUpdate(0xa, socketUrls), Caller.ANONYMOUS)
                        .isPresent());
    }

    @Test
    void onlyProposerExecutesTxnReadsBeforeVersion37() {
        var write = putCommand("k", "v");
        var read =
                new Command.RangeOp(
                        new RangeQuery(
                                RangeRequest.newBuilder()
                                        .setKey(ByteString.copyFromUtf8("k"))
                                        .build()));
        var txn = new Command.Txn(List.of(), List.of(read, write), List.of(read));

        setClusterVersion("3.6.0");
        assertEquals(txn, compatibility.effectiveCommand(txn, Caller.ANONYMOUS, true));
        assertEquals(
                new Command.Txn(List.of(), List.of(write), List.of()),
                compatibility.effectiveCommand(txn, Caller.ANONYMOUS, false));

        setClusterVersion("3.7.0");
        assertEquals(txn, compatibility.effectiveCommand(txn, Caller.ANONYMOUS, false));
    }

    @Test
    void grantReplacesOnlyFirstPermissionWithSameKey() {
        apply(new AuthCommand.RoleAdd("r"));
        apply(grantPermissionCommand(Permission.READ, "a", "b"));
        apply(grantPermissionCommand(Permission.READ, "a", "c"));
        apply(grantPermissionCommand(Permission.READWRITE, "a", "b"));
        apply(grantPermissionCommand(Permission.READWRITE, "a", "c"));

        var role = (Result.Permissions) state.apply(new AuthCommand.RoleGet("r"), state.applied());
        assertEquals(
                List.of(Permission.READWRITE, Permission.READ, Permission.READWRITE),
                role.permissions().stream().map(Permission::type).toList());
    }

    @Test
    void grantThatDependsOnGoSortOrderIsRejected() {
        apply(new AuthCommand.RoleAdd("r"));
        for (int i = 0; i < 13; i++) apply(grantPermissionCommand(Permission.READ, "a", "b" + i));
        Command ambiguousGrant = grantPermissionCommand(Permission.WRITE, "a", "b3");

        assertTrue(compatibility.findIncompatibility(ambiguousGrant, Caller.ANONYMOUS).isPresent());
        var forwarded =
                new Entry(
                        0,
                        0,
                        EntryType.NORMAL,
                        CommandCodec.encode(1, ambiguousGrant, Caller.ANONYMOUS));
        assertTrue(ProposalValidator.rejectionReason(forwarded, state).isPresent());
        assertStopsWithoutApplying("revoke the permission", () -> apply(ambiguousGrant));
    }

    @Test
    void nonUtf8NameStopsMemberOnlyIfItHasAnEffect() {
        apply(new AuthCommand.UserAdd("root", "", true));
        apply(new AuthCommand.UserGrantRole("root", "root"));
        apply(new AuthCommand.Enable());
        StoreHash before = state.storage().hash();

        apply(requestWithLatin1Name(InternalRaftRequest.AUTH_USER_GET_FIELD_NUMBER, "root"));
        apply(requestWithLatin1Name(InternalRaftRequest.AUTH_ROLE_ADD_FIELD_NUMBER, ""));

        assertEquals(before, state.storage().hash());
        assertStopsWithoutApplying(
                "whose name is not UTF-8",
                () ->
                        apply(
                                requestWithLatin1Name(
                                        InternalRaftRequest.AUTH_ROLE_ADD_FIELD_NUMBER, "root")));
    }

    @Test
    void unknownRequestStopsTheMember() {
        assertStopsWithoutApplying(
                "1400",
                () ->
                        apply(
                                InternalRaftRequest.newBuilder()
                                        .setUnknownFields(
                                                UnknownFieldSet.newBuilder()
                                                        .mergeVarintField(1400, 1)
                                                        .build())));
    }

    @Test
    void laterClusterVersionStopsTheMember() {
        assertStopsWithoutApplying("3.8.0", () -> setClusterVersion("3.8.0"));
    }

    @Test
    void plaintextPasswordFromEtcd34StopsTheMember() {
        var user = AuthUserAddRequest.newBuilder().setName("u").setPassword("p");
        assertStopsWithoutApplying(
                "etcd 3.4", () -> apply(InternalRaftRequest.newBuilder().setAuthUserAdd(user)));
    }

    @Test
    @Tag("DG-01")
    void clusterVersionStaysAtOldestInitialMember() {
        var lowestVersion = new AtomicReference<>(Optional.<String>empty());
        ClusterVersionMonitor monitor = versionMonitor(lowestVersion::get);
        monitor.updateIfNeeded();
        assertEquals(Optional.of("3.0.0"), state.membership().clusterVersion());

        lowestVersion.set(Optional.of("3.5.0"));
        monitor.tick();
        lowestVersion.set(Optional.of("3.7.0"));
        monitor.updateIfNeeded();
        assertEquals(Optional.of("3.5.0"), state.membership().clusterVersion());
    }

    @Test
    void returnToVersion0RestoresTheEtcdClusterVersion() {
        setClusterVersion("3.5.0");
        changeProtocol(3);
        assertEquals(Optional.of("3.7.0"), state.membership().clusterVersion());
        assertEquals(state.protocol(), StateWriter.open(store).protocol());

        changeProtocol(0);
        assertEquals(Optional.of("3.5.0"), state.membership().clusterVersion());
        assertEquals(state.applied().index(), state.protocol().sinceIndex());
        assertEquals(state.protocol(), StateWriter.open(store).protocol());
    }

    @Test
    void downgradeLowersTheVersionButNotBelow35() {
        setClusterVersion("3.6.0");
        apply(new Command.Downgrade(new DowngradeInfo(true, "3.5.0")));
        versionMonitor(Optional::empty).updateIfNeeded();

        assertEquals(Optional.of("3.5.0"), state.membership().clusterVersion());
        assertTrue(
                compatibility
                        .findIncompatibility(
                                new Command.Downgrade(new DowngradeInfo(true, "3.4.0")),
                                Caller.ANONYMOUS)
                        .isPresent());
    }

    @Test
    void replayAppliesEachEntryByTheRulesOfItsVersion() {
        for (Command command :
                List.of(
                        new Command.LeaseGrant(7, 1),
                        new Command.ClusterVersion("3.7.0", OptionalInt.of(3)),
                        new Command.LeaseGrant(8, 1),
                        new Command.ClusterVersion("3.7.0", OptionalInt.of(0)),
                        new Command.LeaseGrant(9, 1))) {
            append(EntryType.NORMAL, CommandCodec.encode(1, command, Caller.ANONYMOUS));
        }
        StateWriter restarted = StateWriter.open(store);
        LogReplayer.replay(log, restarted, any -> true);

        assertEquals(2, restarted.leases().get(7).orElseThrow().ttl());
        assertEquals(1, restarted.leases().get(8).orElseThrow().ttl());
        assertEquals(2, restarted.leases().get(9).orElseThrow().ttl());
    }

    @Test
    void nativeEntryThatFollowsAReturnToVersion0IsSkipped() {
        changeProtocol(3);
        changeProtocol(0);
        byte[] data = CommandCodec.encode(1, V2_WRITE, Caller.ANONYMOUS);
        append(EntryType.NORMAL, CommandCodec.withRequiredProtocol(data, 1));
        LogReplayer.replay(log, state, any -> true);

        assertEquals(0, state.v2Store().index());
        assertEquals(log.lastIndex(), state.protocol().sinceIndex());
    }

    @Test
    void entryOfAnExternalUserIsAppliedOnlyAtVersion3() {
        var caller = new Caller("ldap:alice", 1, List.of("app"));
        for (int version : new int[] {3, 0}) {
            changeProtocol(version);
            var grant = new Command.LeaseGrant(100 + version, 60);
            append(EntryType.NORMAL, CommandCodec.encode(1, grant, caller));
            LogReplayer.replay(log, state, any -> true);

            assertEquals(version == 3, state.leases().get(grant.request().getID()).isPresent());
        }
    }

    @Test
    void logoutIsAppliedOnlyAtVersion4() {
        for (int version : new int[] {3, 4, 0}) {
            changeProtocol(version);
            var logout = new AuthCommand.Logout("u", "token" + version, 0, 0);
            append(EntryType.NORMAL, CommandCodec.encode(1, logout, Caller.ANONYMOUS));
            LogReplayer.replay(log, state, any -> true);

            assertEquals(version == 4, state.revokedTokens().contains("u", logout.tokenId(), 0));
        }
    }

    @Test
    void logThatPassedThroughVersion2IsAppliedAtVersion3() {
        apply(new Command.ClusterVersion("3.7.0", OptionalInt.of(2)));
        assertEquals(3, state.protocol().version());
    }

    @Test
    void stateWithoutAProtocolVersionIsRejected() {
        var other = StateWriter.open(new MemoryStorageProvider().openState(TestStorage.env(null)));
        other.apply(memberAdd(0xa, false), state.applied());
        var exception =
                assertThrows(
                        StorageException.IncompatibleFormatException.class,
                        () -> Bootstrap.recover(log, other));
        assertTrue(exception.getMessage().contains("no longer supports"), exception.getMessage());
    }

    @Test
    void laterProtocolVersionStopsTheMember() {
        assertStopsWithoutApplying(
                "upgrade this member", () -> changeProtocol(ClusterProtocol.LATEST + 1));
    }

    private void changeProtocol(int version) {
        versionMonitor(OptionalInt.of(version), Optional::empty).tick();
    }

    private ClusterVersionMonitor versionMonitor(Supplier<Optional<String>> lowestVersion) {
        return versionMonitor(OptionalInt.empty(), lowestVersion);
    }

    private ClusterVersionMonitor versionMonitor(
            OptionalInt nextProtocol, Supplier<Optional<String>> lowestVersion) {
        return new ClusterVersionMonitor(
                state,
                () -> true,
                () -> false,
                command -> {
                    apply(command);
                    return CompletableFuture.completedFuture(null);
                },
                () ->
                        nextProtocol.stream()
                                .filter(version -> version != state.protocol().version())
                                .findFirst(),
                () -> CompletableFuture.completedFuture(lowestVersion.get()));
    }

    private void assertStopsWithoutApplying(String expectedMessagePart, Runnable applyEntry) {
        LogPosition before = state.applied();
        var exception = assertThrows(StorageException.CorruptionException.class, applyEntry::run);
        assertInstanceOf(UnsupportedEntryException.class, exception.getCause());
        assertTrue(exception.getMessage().contains(expectedMessagePart), exception.getMessage());
        assertEquals(before, state.applied());
    }

    private static Command memberAdd(long id, boolean learner) {
        return new Command.MemberAdd(
                new Member(id, "", List.of("http://p" + id), List.of(), learner));
    }

    private static Command grantPermissionCommand(int type, String key, String end) {
        return new AuthCommand.RoleGrantPermission(
                "r", new Permission(type, bytes(key), bytes(end)));
    }

    private static InternalRaftRequest.Builder requestWithLatin1Name(int field, String caller) {
        ByteString name = ByteString.copyFrom("Zoë", StandardCharsets.ISO_8859_1);
        var request = UnknownFieldSet.newBuilder().mergeLengthDelimitedField(1, name).build();
        var fields =
                UnknownFieldSet.newBuilder()
                        .mergeLengthDelimitedField(field, request.toByteString());
        return InternalRaftRequest.newBuilder()
                .setHeader(RequestHeader.newBuilder().setUsername(caller))
                .setUnknownFields(fields.build());
    }

    private static Request.Builder v2Request(String method, String path, String value) {
        return Request.newBuilder().setID(1).setMethod(method).setPath(path).setVal(value);
    }

    private void setClusterVersion(String version) {
        apply(new Command.ClusterVersion(version));
    }

    private void apply(Command command) {
        if (MembershipChangeCodec.isMembershipChange(command)) {
            append(
                    EntryType.CONF_CHANGE,
                    ConfChangeCodec.encode(MembershipChangeCodec.toConfChange(1, command)));
        } else {
            append(EntryType.NORMAL, CommandCodec.encode(1, command, Caller.ANONYMOUS));
        }
        LogReplayer.replay(log, state, any -> true);
    }

    private void apply(MessageLite.Builder request) {
        append(EntryType.NORMAL, request.build().toByteArray());
        LogReplayer.replay(log, state, any -> true);
    }

    private void append(EntryType type, byte[] data) {
        long index = log.lastIndex() + 1;
        log.append(
                        List.of(new LogEntry(index, 1, type.ordinal(), data)),
                        new HardState(1, 0, index))
                .join();
    }
}
