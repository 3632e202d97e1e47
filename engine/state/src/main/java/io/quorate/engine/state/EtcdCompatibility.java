package io.quorate.engine.state;

import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.auth.Role;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.compat.EtcdReleaseLine;
import io.quorate.engine.state.compat.UnknownEffectException;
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
 * What a member does differently so that a command has the same effect on it and on members of
 * etcd's own. The table is in docs/reference/mixed-clusters.md.
 */
public final class EtcdCompatibility {
    /** Go sorts up to so many permissions by insertion, which keeps equal keys in their order. */
    private static final int MAX_STABLE_SORT_SIZE = 12;

    private static final String AMBIGUOUS_GRANT =
            "a narrower grant for a range that shares its first key with another, in a role of more"
                    + " than "
                    + MAX_STABLE_SORT_SIZE
                    + " permissions; revoke the permission and grant it anew";

    /** Peer URLs that mean the same to both kinds of member. */
    private static final Pattern PLAIN_URL = Pattern.compile("https?://[\\w.:%\\[\\]-]+");

    private final StateMachine state;

    /** Of a state; it holds nothing itself. */
    public EtcdCompatibility(StateMachine state) {
        this.state = state;
    }

    /**
     * The command as etcd applies it; the same object where that is no different, and always under
     * our own rules. For the apply thread.
     *
     * @param hasWaiter whether a caller of this member waits for the result
     * @throws UnknownEffectException when there is no telling
     */
    public Command asApplied(Command command, Caller caller, boolean hasWaiter) {
        if (!state.compatibilityMode().isEtcdCompatible()) return command;
        long minTtl = state.compatibilityMode().etcd().orElseThrow().minLeaseTtl();
        return switch (command) {
            case Command.LeaseGrant(long id, long ttl) when ttl < minTtl ->
                    new Command.LeaseGrant(id, minTtl);
            case Command.Txn txn when hasProposerOnlyReads(txn) ->
                    hasWaiter && canRead(txn, caller) ? txn : withoutReads(txn);
            case Command.ClusterVersion(String version)
                    when EtcdReleaseLine.of(version) == EtcdReleaseLine.LATER ->
                    throw new UnknownEffectException("the cluster version " + version);
            case AuthCommand.RoleGrantPermission grant when isAmbiguous(grant, caller) ->
                    throw new UnknownEffectException(AMBIGUOUS_GRANT);
            default -> command;
        };
    }

    /** Why a command must not go into a log that etcd applies; empty when it may. Any thread. */
    public Optional<String> incompatibility(Command command, Caller caller) {
        boolean isV35 = state.etcdReleaseLine() == EtcdReleaseLine.V3_5;
        return switch (command) {
            case Command.V2Write change when !isV35 || state.downgrade().enabled() ->
                    Optional.of(
                            "a write of the v2 API, which only etcd 3.5 applies; finish the move"
                                    + " first");
            case Command.Downgrade(DowngradeInfo info) when isV35 && info.enabled() ->
                    Optional.of("a downgrade below 3.5; move back to etcd first");
            case Command.RaiseAlarm(Alarm alarm)
                    when alarm.type() < Alarm.NONE || alarm.type() > Alarm.CORRUPT ->
                    Optional.of("an alarm other than NOSPACE and CORRUPT");
            case AuthCommand.RoleGrantPermission grant when isAmbiguous(grant, caller) ->
                    Optional.of(AMBIGUOUS_GRANT);
            case Command.MemberAdd(Member member) -> incompatibility(member.peerUrls());
            case Command.MemberUpdate update -> incompatibility(update.peerUrls());
            default -> Optional.empty();
        };
    }

    private static Optional<String> incompatibility(List<String> peerUrls) {
        return peerUrls.stream().allMatch(PLAIN_URL.asMatchPredicate())
                ? Optional.empty()
                : Optional.of("a peer URL that not all can reach; give http(s)://host:port");
    }

    /**
     * Makes, before a proposal, the checks that etcd leaves to the proposing member. Any thread.
     *
     * @return the caller that the entry is to name
     * @throws EtcdException when the command is refused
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
        return state.etcdReleaseLine().readsOnProposerOnly()
                && !(reads(txn.success()).isEmpty() && reads(txn.failure()).isEmpty());
    }

    private boolean canRead(Command.Txn txn, Caller caller) {
        try {
            checkReads(txn, caller);
            return true;
        } catch (EtcdException rejected) {
            return false;
        }
    }

    private void checkReads(Command.Txn txn, Caller caller) {
        var reads = new Command.Txn(txn.compares(), reads(txn.success()), reads(txn.failure()));
        state.requirePermission(caller, reads);
        state.checkRevisions(reads);
    }

    private static Command.Txn withoutReads(Command.Txn txn) {
        return new Command.Txn(txn.compares(), writes(txn.success()), writes(txn.failure()));
    }

    private static List<Command.Op> reads(List<Command.Op> ops) {
        return ops.stream().filter(op -> op instanceof Command.RangeOp).toList();
    }

    private static List<Command.Op> writes(List<Command.Op> ops) {
        return ops.stream().filter(op -> !(op instanceof Command.RangeOp)).toList();
    }

    /** Whether the rights after a grant depend on how Go has sorted permissions of equal keys. */
    private boolean isAmbiguous(AuthCommand.RoleGrantPermission grant, Caller caller) {
        AuthState auth = state.auth();
        List<Permission> permissions =
                auth.role(grant.role()).map(Role::permissions).orElse(List.of());
        if (permissions.size() <= MAX_STABLE_SORT_SIZE
                || grant.permission().isEmpty()
                || !auth.isUnrestricted(caller)) {
            return false;
        }
        Permission added = grant.permission().get();
        List<Permission> sameKey =
                permissions.stream().filter(old -> Arrays.equals(old.key(), added.key())).toList();
        return sameKey.size() > 1
                && added.type() != Permission.READWRITE
                && sameKey.stream()
                        .anyMatch(old ->
                                old.hasRange(added.key(), added.rangeEnd())
                                        && old.type() != added.type());
    }
}
