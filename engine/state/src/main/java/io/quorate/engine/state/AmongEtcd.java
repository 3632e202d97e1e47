package io.quorate.engine.state;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * What a member does differently so that a command has the same effect on it and on members of
 * etcd's own. The table is in docs/reference/mixed-clusters.md.
 */
public final class AmongEtcd {
    /** Go sorts up to so many permissions by insertion, which keeps equal keys in their order. */
    private static final int STABLE_SORT_MAX = 12;

    private static final String UNCERTAIN_GRANT =
            "a narrower grant for a range that shares its first key with another, in a role of more than "
                    + STABLE_SORT_MAX
                    + " permissions; revoke the permission and grant it anew";

    /** Peer URLs that mean the same to both kinds of member. */
    private static final Pattern PLAIN_URL = Pattern.compile("https?://[\\w.:%\\[\\]-]+");

    private final StateMachine state;

    /** Of a state; it holds nothing itself. */
    public AmongEtcd(StateMachine state) {
        this.state = state;
    }

    /**
     * The command as etcd applies it; the same object where that is no different, and always under
     * our own rules. For the apply thread.
     *
     * @param answered whether a caller of this member waits for the result
     * @throws UnknownEffectException when there is no telling
     */
    public Command asApplied(Command command, Caller caller, boolean answered) {
        if (!state.rules().amongEtcd()) return command;
        long ttlMin = state.rules().etcd().orElseThrow().leaseTtlMin();
        return switch (command) {
            case Command.LeaseGrant(long id, long ttl) when ttl < ttlMin ->
                    new Command.LeaseGrant(id, ttlMin);
            case Command.Txn txn when hasLocalReads(txn) ->
                    answered && mayRead(txn, caller) ? txn : withoutReads(txn);
            case Command.ClusterVersion(String version)
                    when Generation.of(version) == Generation.LATER ->
                    throw new UnknownEffectException("the cluster version " + version);
            case AuthCommand.RoleGrantPermission grant when isUncertain(grant, caller) ->
                    throw new UnknownEffectException(UNCERTAIN_GRANT);
            default -> command;
        };
    }

    /** Why a command must not go into a log that etcd applies; empty when it may. Any thread. */
    public Optional<String> objection(Command command, Caller caller) {
        boolean oldest = state.generation() == Generation.V3_5;
        return switch (command) {
            case Command.TreeChange change when !oldest || state.downgrade().enabled() ->
                    Optional.of(
                            "a write of the v2 API, which only etcd 3.5 applies; finish the move first");
            case Command.Downgrade(DowngradeInfo info) when oldest && info.enabled() ->
                    Optional.of("a downgrade below 3.5; move back to etcd first");
            case Command.RaiseAlarm(Alarm alarm)
                    when alarm.type() < Alarm.NONE || alarm.type() > Alarm.CORRUPT ->
                    Optional.of("an alarm other than NOSPACE and CORRUPT");
            case AuthCommand.RoleGrantPermission grant when isUncertain(grant, caller) ->
                    Optional.of(UNCERTAIN_GRANT);
            case Command.MemberAdd(Member member) -> objection(member.peerUrls());
            case Command.MemberUpdate update -> objection(update.peerUrls());
            default -> Optional.empty();
        };
    }

    private static Optional<String> objection(List<String> peerUrls) {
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
    public Caller checkAhead(Command command, Caller caller) {
        if (command instanceof Command.TreeChange) {
            state.admit(command, caller);
            return Caller.CHECKED;
        }
        if (command instanceof Command.Txn txn && hasLocalReads(txn)) checkReads(txn, caller);
        return caller;
    }

    private boolean hasLocalReads(Command.Txn txn) {
        return state.generation().readsOnProposerOnly()
                && !(reads(txn.success()).isEmpty() && reads(txn.failure()).isEmpty());
    }

    private boolean mayRead(Command.Txn txn, Caller caller) {
        try {
            checkReads(txn, caller);
            return true;
        } catch (EtcdException refused) {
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
    private boolean isUncertain(AuthCommand.RoleGrantPermission grant, Caller caller) {
        AuthState auth = state.auth();
        List<Permission> all = auth.role(grant.role()).map(Role::permissions).orElse(List.of());
        if (all.size() <= STABLE_SORT_MAX || grant.permission().isEmpty() || !auth.mayAll(caller)) {
            return false;
        }
        Permission added = grant.permission().get();
        List<Permission> alike =
                all.stream().filter(old -> Arrays.equals(old.key(), added.key())).toList();
        return alike.size() > 1
                && added.type() != Permission.READWRITE
                && alike.stream()
                        .anyMatch(old ->
                                old.isOver(added.key(), added.rangeEnd())
                                        && old.type() != added.type());
    }
}
