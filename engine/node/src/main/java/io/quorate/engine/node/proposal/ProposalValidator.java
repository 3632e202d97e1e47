package io.quorate.engine.node.proposal;

import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.api.common.InvalidValueException;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.codec.EntryDecoder;
import io.quorate.engine.node.codec.MembershipChangeCodec;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.state.EtcdCompatibility;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.DowngradeInfo;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2Path;
import io.quorate.engine.v2store.V2Store;
import io.quorate.spi.storage.StorageException;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Validates the content of a proposal before it reaches the Raft log. Thread-safe.
 *
 * <p>A proposal enters Raft in two places: {@link Proposer}, which takes only {@link Validated}
 * commands, for all APIs and background tasks of this member, and {@code PeerManager} for proposals
 * that other members forward. The rules do not depend on a member's flags, so a leader accepts
 * whatever its followers accept, provided that it has the memory to decode it.
 *
 * <p>The rules are not evaluated again when an entry is applied. Some members may have stored the
 * effect of an entry that an earlier release accepted, so the others must apply it too.
 */
public final class ProposalValidator {
    /**
     * User and role names are keys in the state store. This is bbolt's key size limit, and the
     * lowest limit that a storage plugin may impose.
     */
    private static final int MAX_NAME_BYTES = 32 << 10;

    /** The total length of a member's peer URLs. It keeps the member list a small response. */
    private static final int MAX_PEER_URLS_CHARS = 4 << 10;

    /** Has room for the longest valid member, even if JSON escapes each of its characters. */
    private static final int MAX_MEMBERSHIP_CHANGE_BYTES = 128 << 10;

    private ProposalValidator() {}

    /**
     * Validates a command, regardless of {@code --max-txn-ops}, which may differ between members.
     *
     * @throws EtcdException if the command must not be proposed
     */
    public static <C extends Command> Validated<C> validate(C command) {
        return validate(command, Integer.MAX_VALUE);
    }

    /**
     * Validates the command of a client.
     *
     * @param maxTxnOps the value of {@code --max-txn-ops}
     * @throws EtcdException if the command must not be proposed
     */
    public static <C extends Command> Validated<C> validate(C command, int maxTxnOps) {
        check(command, maxTxnOps);
        return new Validated<>(command);
    }

    /** Starts a proposal if the command is valid, and otherwise returns a failed future. */
    public static CompletableFuture<Result> ifValid(
            Command command, Function<Validated<?>, CompletableFuture<Result>> proposal) {
        Validated<?> valid;
        try {
            valid = validate(command);
        } catch (EtcdException e) {
            return CompletableFuture.failedFuture(e);
        }
        return proposal.apply(valid);
    }

    /** The switches have no default, so a new command needs a rule to compile. */
    private static void check(Command command, int maxTxnOps) {
        switch (command) {
            case Command.Put put -> RequestValidator.check(put);
            case Command.DeleteRange delete -> RequestValidator.check(delete);
            case Command.Txn txn -> {
                RequestValidator.check(txn, maxTxnOps);
                checkNestingDepth(txn, 1);
            }
            case Command.MemberAdd(Member member) -> {
                if (MembershipChangeCodec.isReservedId(member.id())) {
                    throw EtcdError.RESERVED_MEMBER_ID.exception();
                }
                checkPeerUrls(member.peerUrls());
                checkAttributes(member.name(), member.clientUrls());
            }
            case Command.MemberAttributes attributes ->
                    checkAttributes(attributes.name(), attributes.clientUrls());
            case Command.MemberUpdate update -> checkPeerUrls(update.peerUrls());
            case Command.ClusterVersion(String version, var _) ->
                    RequestValidator.checkVersion(version);
            case Command.Downgrade(DowngradeInfo info) -> {
                if (info.enabled()) RequestValidator.checkVersion(info.targetVersion());
            }
            case Command.V2Write(V2Command change) -> check(change);
            case Command.CompleteRestore(long revision, long v2Index, long _) -> {
                if (Math.max(revision, v2Index) > Command.CompleteRestore.MAX_REVISION) {
                    throw EtcdError.FUTURE_REVISION.exception();
                }
            }
            case AuthCommand auth -> check(auth);
            // Any field value is safe here: applying the command accepts or rejects it.
            case Command.BeginRestore _,
                    Command.Compact _,
                    Command.LeaseGrant _,
                    Command.LeaseRevoke _,
                    Command.LeaseCheckpoint _,
                    Command.MemberRemove _,
                    Command.MemberPromote _,
                    Command.RaiseAlarm _,
                    Command.ClearAlarm _ -> {}
        }
    }

    /**
     * Validates a proposal that another member forwarded.
     *
     * @return the reason to drop it; empty if it is valid
     */
    public static Optional<String> rejectionReason(Entry entry, StateReader state) {
        boolean fitsInMemory =
                entry.type() == EntryType.NORMAL
                        ? CommandCodec.fitsInMemory(entry.data(), state.memoryBudget().heapBytes())
                        : entry.data().length <= MAX_MEMBERSHIP_CHANGE_BYTES;
        if (!fitsInMemory) {
            return Optional.of(
                    "the request has too many fields for this member's memory; split it");
        }
        try {
            if (entry.type() != EntryType.NORMAL) {
                validate(MembershipChangeCodec.decode(entry));
            } else if (entry.data().length > 0) {
                CommandCodec.Request request = EntryDecoder.parse(entry.data(), state);
                if (request.hasEffect()) {
                    validate(request.requireCommand());
                    return new EtcdCompatibility(state)
                            .findUnsupported(request.requireCommand(), request.caller());
                }
            }
            return Optional.empty();
        } catch (InvalidProtocolBufferException
                | IllegalArgumentException
                | StorageException.CorruptionException
                | EtcdException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private static void check(AuthCommand command) {
        switch (command) {
            case AuthCommand.UserAdd add -> checkNameLength(add.request().getName());
            case AuthCommand.RoleAdd add -> checkNameLength(add.request().getName());
            case AuthCommand.Logout logout -> {
                if (logout.tokenId().length() > AuthCommand.Logout.MAX_ID_CHARS) {
                    throw EtcdError.INVALID_AUTH_TOKEN.exception();
                }
                checkUnicode(logout.user(), logout.tokenId());
            }
            // These commands store no new name, and must accept overlong names that are already
            // stored.
            case AuthCommand.Enable _,
                    AuthCommand.Disable _,
                    AuthCommand.Status _,
                    AuthCommand.Authenticate _,
                    AuthCommand.ExternalLogin _,
                    AuthCommand.UserDelete _,
                    AuthCommand.UserChangePassword _,
                    AuthCommand.UserGrantRole _,
                    AuthCommand.UserRevokeRole _,
                    AuthCommand.UserGet _,
                    AuthCommand.UserList _,
                    AuthCommand.RoleDelete _,
                    AuthCommand.RoleGrantPermission _,
                    AuthCommand.RoleRevokePermission _,
                    AuthCommand.RoleGet _,
                    AuthCommand.RoleList _ -> {}
        }
    }

    private static void check(V2Command command) {
        switch (command) {
            case V2Command.Set set -> {
                checkPathLimits(set.path());
                checkUnicode(set.path(), set.value());
            }
            case V2Command.Create create -> {
                checkPathLimits(create.path());
                checkUnicode(create.path(), create.value());
            }
            case V2Command.Update update -> checkUnicode(update.path(), update.value());
            case V2Command.CompareAndSwap swap ->
                    checkUnicode(swap.path(), swap.value(), swap.precondition().value());
            case V2Command.Delete delete -> checkUnicode(delete.path());
            case V2Command.CompareAndDelete delete ->
                    checkUnicode(delete.path(), delete.precondition().value());
            case V2Command.Expire _ -> {}
        }
    }

    /** Rejects a transaction that the other members could not decode from the log. */
    private static void checkNestingDepth(Command.Txn txn, int depth) {
        if (depth > CommandCodec.MAX_TXN_DEPTH) throw EtcdError.TOO_MANY_OPS.exception();
        for (Command.Op op : txn.success()) {
            if (op instanceof Command.Txn nestedTxn) {
                checkNestingDepth(nestedTxn, depth + 1);
            }
        }
        for (Command.Op op : txn.failure()) {
            if (op instanceof Command.Txn nestedTxn) {
                checkNestingDepth(nestedTxn, depth + 1);
            }
        }
    }

    private static void checkPeerUrls(List<String> urls) {
        if (urls.stream().mapToLong(String::length).sum() > MAX_PEER_URLS_CHARS) {
            throw EtcdError.BAD_MEMBER_URLS.exception();
        }
        urls.forEach(ProposalValidator::checkUnicode);
        try {
            RequestValidator.parsePeerUrls(urls);
        } catch (InvalidValueException e) {
            throw EtcdError.BAD_MEMBER_URLS.exception();
        }
    }

    private static void checkAttributes(String name, List<String> clientUrls) {
        if (!Member.areValidAttributes(name, clientUrls)) {
            throw EtcdError.REQUEST_TOO_LARGE.exception();
        }
    }

    private static void checkNameLength(String name) {
        if (name.getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES) {
            throw EtcdError.NAME_TOO_LONG.exception();
        }
    }

    private static void checkPathLimits(String path) {
        int start = V2Store.KEYS_ROOT.length();
        int segments = 0;
        for (int slash = path.indexOf('/', start);
                slash >= 0;
                slash = path.indexOf('/', slash + 1)) {
            segments++;
        }
        if (path.length() - start > V2Path.MAX_KEY_CHARS || segments > V2Path.MAX_KEY_SEGMENTS) {
            throw EtcdError.PATH_TOO_LONG.exception();
        }
    }

    /**
     * Rejects unpaired surrogates, which JSON escapes can produce. The proposer would apply the
     * original string, and the other members its lossy UTF-8 encoding.
     */
    private static void checkUnicode(String... strings) {
        for (String string : strings) {
            for (int i = 0; i < string.length(); i++) {
                if (!Character.isSurrogate(string.charAt(i))) continue;
                if (!Character.isSupplementaryCodePoint(string.codePointAt(i++))) {
                    throw EtcdError.UNPAIRED_SURROGATE.exception();
                }
            }
        }
    }
}
