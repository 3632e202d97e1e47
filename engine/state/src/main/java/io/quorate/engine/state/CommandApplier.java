package io.quorate.engine.state;

import io.quorate.engine.state.alarm.AlarmStore;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.compat.EtcdReleaseLine;
import io.quorate.engine.state.membership.Membership;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.mvcc.InlineBudget;
import io.quorate.engine.state.schema.MetaStore;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2Result;
import io.quorate.engine.v2store.V2Store;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.WriteBatch;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * Routes each command to the component that applies it, and performs the side effects that span
 * components. The writer authorizes the command first, and publishes its changes afterwards. Apply
 * thread only.
 */
final class CommandApplier {
    private final AppliedState state;
    private final MembershipReader cluster;
    private final PersistentV2Store v2Store;

    CommandApplier(AppliedState state, MembershipReader cluster) {
        this.state = state;
        this.cluster = cluster;
        this.v2Store = state.v2Store;
    }

    /**
     * Applies a command that no alarm blocks and that its caller is permitted to run.
     *
     * @throws EtcdException if the command is rejected
     */
    Result apply(Command command, LogPosition position, InlineBudget budget) {
        StateComponents components = state.components;
        WriteTxn writer = components.writer();
        Membership membership = components.membership();
        AlarmStore alarms = components.alarms();
        WriteBatch batch = writer.batch();
        return switch (command) {
            case Command.Put put -> writer.apply(put, budget);
            case Command.DeleteRange delete -> writer.apply(delete, budget);
            case Command.Txn txn -> writer.apply(txn, budget);
            case Command.Compact compact -> compact(compact);
            case Command.BeginRestore _ -> {
                // The renewals that have cleared them may be lost.
                writer.clearCheckpoints();
                components
                        .meta()
                        .put(MetaStore.RESTORE_PENDING_KEY, MetaStore.pendingRestore(0), batch);
                yield recordRestoreEntry(position);
            }
            case Command.CompleteRestore restore -> completeRestore(restore, position);
            case Command.LeaseGrant grant -> writer.apply(grant);
            case Command.LeaseRevoke revoke -> writer.apply(revoke);
            case Command.LeaseCheckpoint checkpoint -> writer.apply(checkpoint);
            case Command.MemberAdd add -> {
                membership.apply(add, cluster.maxLearners(), batch);
                yield recordClusterChange(1);
            }
            case Command.MemberRemove remove -> {
                membership.apply(remove, batch);
                yield recordClusterChange(2);
            }
            case Command.MemberUpdate update -> {
                membership.apply(update, batch);
                yield recordClusterChange(1);
            }
            case Command.MemberPromote promote -> {
                membership.apply(promote, batch);
                yield recordClusterChange(1);
            }
            case Command.MemberAttributes attributes -> {
                membership.apply(attributes, batch);
                yield recordClusterChange(1);
            }
            case Command.ClusterVersion version -> {
                EtcdReleaseLine release = cluster.etcdReleaseLine();
                membership.apply(version, batch);
                version.protocolVersion()
                        .ifPresent(to ->
                                state.setProtocol(
                                        state.protocol.withVersion(to, position.index(), release)));
                yield recordClusterChange(1);
            }
            case Command.RaiseAlarm(Alarm alarm) -> alarmResult(alarms.raise(alarm, batch));
            case Command.ClearAlarm(Alarm alarm) -> alarmResult(alarms.clear(alarm, batch));
            case Command.Downgrade change -> {
                components.downgrade().apply(change, batch);
                yield doneResult();
            }
            case Command.V2Write(V2Command change) ->
                    new Result.V2Write(writer.revision(), v2Store.apply(change, batch));
            case AuthCommand authCommand -> applyAuth(authCommand, position);
        };
    }

    private Result applyAuth(AuthCommand command, LogPosition position) {
        WriteTxn writer = state.components.writer();
        boolean wasEnabled = state.components.auth().state().enabled();
        if (command instanceof AuthCommand.Enable && !wasEnabled && hasV2Accounts()) {
            state.components.auth().requireRootUser();
            // Record the index first, so that no reader sees auth enabled together with the
            // previously recorded index.
            state.components
                    .meta()
                    .put(
                            MetaStore.AUTH_ENABLED_AT_KEY,
                            ByteBuffer.allocate(Long.BYTES)
                                    .putLong(v2Store.store().index())
                                    .array(),
                            writer.batch());
        }
        return state.components
                .auth()
                .apply(
                        command,
                        writer.revision(),
                        position.index(),
                        state.protocol,
                        writer.batch());
    }

    private boolean hasV2Accounts() {
        return v2Store.store().peek(V2Store.AUTH_ROOT) instanceof V2Result.Found;
    }

    /**
     * Advances the v2 store index for a cluster change, because etcd keeps its members in the v2
     * store.
     *
     * @param v2IndexCount the number of v2 indexes that the change consumes
     */
    private Result.Done recordClusterChange(int v2IndexCount) {
        WriteBatch batch = state.components.writer().batch();
        if (state.protocol.isEtcdCompatible() && !cluster.etcdReleaseLine().hasV2Store()) {
            // Snapshots of these etcd versions have no v2 index, so advancing it would make members
            // that install a snapshot diverge from the others.
            v2Store.resetIfEmpty(batch);
        } else {
            for (int i = 0; i < v2IndexCount; i++) v2Store.recordClusterChange(batch);
        }
        return doneResult();
    }

    private Result.Alarms alarmResult(List<Alarm> changedAlarms) {
        return new Result.Alarms(state.components.writer().revision(), changedAlarms);
    }

    private Result compact(Command.Compact command) {
        WriteTxn writer = state.components.writer();
        long previousRevision = writer.compactRevision();
        Result.Compact result = writer.apply(command);
        boolean hash =
                state.hashPolicy.shouldHash(
                        state.store.sizeInUse(), state.protocol.isEtcdCompatible());
        state.components
                .compactor()
                .schedule(command.request().getRevision(), previousRevision, hash, writer.batch());
        return result;
    }

    private Result completeRestore(Command.CompleteRestore restore, LogPosition position) {
        WriteTxn writer = state.components.writer();
        MetaStore meta = state.components.meta();
        long revision = restore.revision();
        if (revision > writer.revision() || meta.get(MetaStore.RESTORE_PENDING_KEY) != null) {
            writer.endRenewals();
            writer.skipTo(Math.max(revision, writer.revision() + 1));
            compact(new Command.Compact(writer.revision(), /* physical= */ false));
            v2Store.skipTo(restore.v2Index(), writer.batch());
            if (restore.timeMillis() != 0) {
                byte[] time = ByteBuffer.allocate(Long.BYTES).putLong(restore.timeMillis()).array();
                meta.put(MetaStore.RESTORED_AT_KEY, time, writer.batch());
            }
            meta.remove(MetaStore.RESTORE_PENDING_KEY, writer.batch());
        }
        return recordRestoreEntry(position);
    }

    private Result recordRestoreEntry(LogPosition position) {
        // etcd cannot apply this entry, so a peer that lacks it must get a snapshot.
        if (state.protocol.isEtcdCompatible()) {
            state.setProtocol(state.protocol.withSinceIndex(position.index()));
        }
        return doneResult();
    }

    private Result.Done doneResult() {
        return new Result.Done(state.components.writer().revision());
    }
}
