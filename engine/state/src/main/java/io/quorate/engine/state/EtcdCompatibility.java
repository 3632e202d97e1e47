package io.quorate.engine.state;

import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.auth.Role;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.compat.EtcdReleaseLine;
import io.quorate.engine.state.compat.UnsupportedEntryException;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.DowngradeInfo;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.model.Permission;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Adjusts and restricts commands in a mixed cluster, so that each has the same effect on this
 * member as on etcd members. The differences are listed in docs/reference/mixed-clusters.md.
 */
public final class EtcdCompatibility {
    /** Go uses insertion sort, which is stable, for up to this many permissions. */
    private static final int MAX_STABLE_SORT_SIZE = 12;

    private static final String AMBIGUOUS_GRANT_REASON =
            "a narrower grant for a range that shares its first key with another, in a role of more"
                    + " than "
                    + MAX_STABLE_SORT_SIZE
                    + " permissions; revoke the permission and grant it again";

    /** Peer URLs that etcd and this server interpret identically. */
    private static final Pattern COMPATIBLE_PEER_URL = Pattern.compile("https?://[\\w.:%\\[\\]-]+");

    private final StateReader state;

    /** Creates an instance for a state machine. The instance is stateless. */
    public EtcdCompatibility(StateReader state) {
        this.state = state;
    }

    /**
     * Returns a command that has the same effect on this member as {@code command} has on etcd
     * members. Returns the same object if there is no difference, which is always the case in
     * native mode. Apply thread only.
     *
     * @param hasWaiter whether a client of this member is waiting for the result
     * @throws UnsupportedEntryException if the effect on etcd members cannot be determined
     */
    public Command effectiveCommand(Command command, Caller caller, boolean hasWaiter) {
        if (!state.protocol().isEtcdCompatible()) return command;
        Optional<String> unsupported = findUnsupported(command, caller);
        if (unsupported.isPresent()) throw new UnsupportedEntryException(unsupported.get());
        long minTtl = state.protocol().etcdSettings().minLeaseTtl();
        return switch (command) {
            case Command.LeaseGrant(var grant) when grant.getTTL() < minTtl ->
                    new Command.LeaseGrant(grant.getID(), minTtl);
            case Command.Txn txn when hasProposerOnlyReads(txn) ->
                    hasWaiter && canRead(txn, caller) ? txn : withoutReads(txn);
            default -> command;
        };
    }

    /**
     * Returns why this member would stop instead of applying a command in the current state, or
     * empty if it would apply it. Thread-safe.
     */
    public Optional<String> findUnsupported(Command command, Caller caller) {
        if (!state.protocol().isEtcdCompatible()) return Optional.empty();
        return switch (command) {
            case Command.ClusterVersion(String version, var _)
                    when EtcdReleaseLine.of(version) == EtcdReleaseLine.LATER ->
                    Optional.of("the cluster version " + version);
            case AuthCommand.RoleGrantPermission grant when isAmbiguousGrant(grant, caller) ->
                    Optional.of(AMBIGUOUS_GRANT_REASON);
            default -> Optional.empty();
        };
    }

    /**
     * Returns why a command must not be proposed to a log that etcd members apply, or empty if it
     * may be. Thread-safe.
     */
    public Optional<String> findIncompatibility(Command command, Caller caller) {
        boolean isV35 = state.membership().etcdReleaseLine() == EtcdReleaseLine.V3_5;
        return switch (command) {
            case Command.V2Write change when !isV35 || state.membership().downgrade().enabled() ->
                    Optional.of(
                            "a v2 API write, which only etcd 3.5 applies; complete the migration"
                                    + " first");
            case Command.Downgrade(DowngradeInfo info) when isV35 && info.enabled() ->
                    Optional.of("a downgrade below 3.5; migrate back to etcd first");
            case Command.RaiseAlarm(Alarm alarm) when !isKnownToEtcd(alarm) ->
                    Optional.of("an alarm other than NOSPACE and CORRUPT");
            case AuthCommand.RoleGrantPermission grant when isAmbiguousGrant(grant, caller) ->
                    Optional.of(AMBIGUOUS_GRANT_REASON);
            case Command.MemberAdd(Member member) -> findIncompatibility(member.peerUrls());
            case Command.MemberUpdate update -> findIncompatibility(update.peerUrls());
            default -> Optional.empty();
        };
    }

    /**
     * Returns whether a command that was proposed in native mode must be rejected if the cluster
     * returns to protocol version 0 before it is applied. This covers every normal entry for which
     * {@link #findIncompatibility} can find a reason in some state.
     */
    public static boolean needsNativeMode(Command command) {
        return switch (command) {
            case Command.V2Write _, Command.Downgrade _, AuthCommand.RoleGrantPermission _ -> true;
            case Command.RaiseAlarm(Alarm alarm) -> !isKnownToEtcd(alarm);
            default -> false;
        };
    }

    private static boolean isKnownToEtcd(Alarm alarm) {
        return alarm.type() >= Alarm.NONE && alarm.type() <= Alarm.CORRUPT;
    }

    private static Optional<String> findIncompatibility(List<String> peerUrls) {
        return peerUrls.stream().allMatch(COMPATIBLE_PEER_URL.asMatchPredicate())
                ? Optional.empty()
                : Optional.of("a peer URL that etcd members cannot reach; use http(s)://host:port");
    }

    /**
     * Performs the checks that etcd leaves to the proposing member. Thread-safe.
     *
     * @return the caller to record in the log entry
     * @throws EtcdException if the command is rejected
     */
    public Caller checkBeforeProposal(Command command, Caller caller) {
        if (command instanceof Command.V2Write) {
            state.checkAllowed(command, caller);
            return Caller.PREAUTHORIZED;
        }
        if (command instanceof Command.Txn txn && hasProposerOnlyReads(txn)) {
            checkReads(txn, caller);
        }
        return caller;
    }

    private boolean hasProposerOnlyReads(Command.Txn txn) {
        return state.membership().etcdReleaseLine().readsOnProposerOnly()
                && (hasReadOp(txn.success()) || hasReadOp(txn.failure()));
    }

    private static boolean hasReadOp(List<Command.Op> ops) {
        return ops.stream().anyMatch(op -> op instanceof Command.RangeOp);
    }

    private boolean canRead(Command.Txn txn, Caller caller) {
        try {
            checkReads(txn, caller);
            return true;
        } catch (EtcdException e) {
            return false;
        }
    }

    private void checkReads(Command.Txn txn, Caller caller) {
        var readOnlyTxn =
                new Command.Txn(txn.compares(), readOps(txn.success()), readOps(txn.failure()));
        state.requirePermission(caller, readOnlyTxn);
        state.kv().checkRevisions(readOnlyTxn);
    }

    private static Command.Txn withoutReads(Command.Txn txn) {
        return new Command.Txn(txn.compares(), writeOps(txn.success()), writeOps(txn.failure()));
    }

    private static List<Command.Op> readOps(List<Command.Op> ops) {
        return ops.stream().filter(op -> op instanceof Command.RangeOp).toList();
    }

    private static List<Command.Op> writeOps(List<Command.Op> ops) {
        return ops.stream().filter(op -> !(op instanceof Command.RangeOp)).toList();
    }

    /**
     * Returns whether the permissions after a grant depend on how Go's unstable sort ordered
     * permissions with equal keys.
     */
    private boolean isAmbiguousGrant(AuthCommand.RoleGrantPermission grant, Caller caller) {
        AuthState auth = state.auth();
        List<Permission> permissions =
                auth.role(grant.request().getName()).map(Role::permissions).orElse(List.of());
        if (permissions.size() <= MAX_STABLE_SORT_SIZE
                || grant.permission().isEmpty()
                || !auth.isUnrestricted(caller)) {
            return false;
        }
        Permission grantedPermission = grant.permission().get();
        List<Permission> sameKeyPermissions =
                permissions.stream()
                        .filter(existing -> Arrays.equals(existing.key(), grantedPermission.key()))
                        .toList();
        return sameKeyPermissions.size() > 1
                && grantedPermission.type() != Permission.READWRITE
                && sameKeyPermissions.stream()
                        .anyMatch(existing ->
                                existing.hasRange(
                                                grantedPermission.key(),
                                                grantedPermission.rangeEnd())
                                        && existing.type() != grantedPermission.type());
    }
}
