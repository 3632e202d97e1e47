package io.quorate.engine.state.auth;

import io.quorate.api.proto.Compare;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.ZeroCopyBytes;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongFunction;

/**
 * Checks whether a caller is permitted to run a command. The check is deterministic, because it
 * uses the users, roles and leases as of the previous command.
 *
 * @param leaseKeys returns the sorted keys attached to a lease, or an empty list if the lease does
 *     not exist
 */
public record CommandAuthorizer(
        AuthState auth, Caller caller, LongFunction<List<byte[]>> leaseKeys) {
    private static final byte[] NO_RANGE_END = {};

    /**
     * Checks the caller's permission for a command.
     *
     * @throws EtcdException if the caller lacks it
     */
    public void require(Command command) {
        switch (command) {
            case Command.Put put -> checkPut(put, new HashSet<>());
            case Command.DeleteRange delete -> checkDelete(delete);
            case Command.Txn txn -> checkTxn(txn, new HashSet<>());
            case Command.LeaseRevoke(var revoke) ->
                    auth.requireWriteOnKeys(caller, leaseKeys.apply(revoke.getID()));
            case AuthCommand authCommand -> checkAuthCommand(authCommand);
            // The v2 API does its own authorization, and proposes permitted requests as root.
            case Command.V2Write change -> auth.requireRoot(caller);
            // As in etcd, permission for compaction, alarms and membership changes is checked when
            // the request is received. The other commands are either internal or open to all users.
            case Command.Compact compact -> {}
            case Command.LeaseGrant grant -> {}
            case Command.LeaseCheckpoint checkpoint -> {}
            case Command.MemberAdd add -> {}
            case Command.MemberRemove remove -> {}
            case Command.MemberUpdate update -> {}
            case Command.MemberPromote promote -> {}
            case Command.MemberAttributes attributes -> {}
            case Command.ClusterVersion version -> {}
            case Command.BeginRestore restore -> {}
            case Command.CompleteRestore restore -> {}
            case Command.RaiseAlarm raise -> {}
            case Command.ClearAlarm clear -> {}
            case Command.Downgrade downgrade -> {}
        }
    }

    /** Visits the keys of each lease only once per command, however many puts refer to it. */
    private void checkPut(Command.Put put, Set<Long> checkedLeases) {
        auth.requireWrite(caller, put.key(), NO_RANGE_END);
        // Attaching a key to a lease requires the same permissions as revoking that lease.
        if (put.request().getLease() != 0 && checkedLeases.add(put.request().getLease())) {
            auth.requireWriteOnKeys(caller, leaseKeys.apply(put.request().getLease()));
        }
        if (put.request().getPrevKv()) auth.requireRead(caller, put.key(), NO_RANGE_END);
    }

    private void checkDelete(Command.DeleteRange delete) {
        auth.requireWrite(caller, delete.key(), delete.rangeEnd());
        if (delete.request().getPrevKv()) auth.requireRead(caller, delete.key(), delete.rangeEnd());
    }

    /** Checks both branches, regardless of which one will run. */
    private void checkTxn(Command.Txn txn, Set<Long> checkedLeases) {
        for (Compare compare : txn.compares()) {
            auth.requireRead(
                    caller,
                    ZeroCopyBytes.of(compare.getKey()),
                    ZeroCopyBytes.of(compare.getRangeEnd()));
        }
        checkOps(txn.success(), checkedLeases);
        checkOps(txn.failure(), checkedLeases);
    }

    private void checkOps(List<Command.Op> ops, Set<Long> checkedLeases) {
        for (Command.Op op : ops) {
            switch (op) {
                case Command.RangeOp(RangeQuery query) -> auth.requireRead(caller, query);
                case Command.Put put -> checkPut(put, checkedLeases);
                case Command.DeleteRange delete -> checkDelete(delete);
                case Command.Txn txn -> checkTxn(txn, checkedLeases);
                case Command.EmptyOp empty -> {}
            }
        }
    }

    private void checkAuthCommand(AuthCommand command) {
        switch (command) {
            case AuthCommand.Status status -> {}
            case AuthCommand.Authenticate authenticate -> {}
            case AuthCommand.ExternalLogin login -> {}
            case AuthCommand.Logout logout -> {}
            // The result in etcd, which takes the empty name for that of an anonymous caller.
            case AuthCommand.UserGet(var get)
                    when get.getName().isEmpty() && caller.user().isEmpty() ->
                    throw EtcdError.USER_NOT_FOUND.exception();
            // Users may read their own user and roles. Everything else requires root.
            case AuthCommand.UserGet(var get) ->
                    auth.requireRootUnless(
                            !caller.isExternal() && get.getName().equals(caller.user()), caller);
            case AuthCommand.RoleGet(var get) ->
                    auth.requireRootUnless(auth.rolesOf(caller).contains(get.getRole()), caller);
            case AuthCommand.Enable enable -> auth.requireRoot(caller);
            case AuthCommand.Disable disable -> auth.requireRoot(caller);
            case AuthCommand.UserAdd add -> auth.requireRoot(caller);
            case AuthCommand.UserDelete delete -> auth.requireRoot(caller);
            case AuthCommand.UserChangePassword(var change, boolean byOwner) when byOwner -> {
                if (caller.isExternal() || !change.getName().equals(caller.user())) {
                    throw EtcdError.PERMISSION_DENIED.exception();
                }
                // Root may have reset the password since the old one was verified.
                if (caller.authRevision() != auth.revision()) {
                    throw EtcdError.AUTH_OLD_REVISION.exception();
                }
            }
            case AuthCommand.UserChangePassword change -> auth.requireRoot(caller);
            case AuthCommand.UserGrantRole grant -> auth.requireRoot(caller);
            case AuthCommand.UserRevokeRole revoke -> auth.requireRoot(caller);
            case AuthCommand.UserList list -> auth.requireRoot(caller);
            case AuthCommand.RoleAdd add -> auth.requireRoot(caller);
            case AuthCommand.RoleDelete delete -> auth.requireRoot(caller);
            case AuthCommand.RoleGrantPermission grant -> auth.requireRoot(caller);
            case AuthCommand.RoleRevokePermission revoke -> auth.requireRoot(caller);
            case AuthCommand.RoleList list -> auth.requireRoot(caller);
        }
    }
}
