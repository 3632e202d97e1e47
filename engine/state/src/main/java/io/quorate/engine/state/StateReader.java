package io.quorate.engine.state;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.auth.CommandAuthorizer;
import io.quorate.engine.state.auth.RevokedTokens;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.schema.MetaStore;
import io.quorate.engine.state.watch.Watches;
import io.quorate.engine.v2store.V2StoreReader;
import io.quorate.spi.storage.LogPosition;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * Read-only access to the replicated state machine: an MVCC key-value store with leases, watches,
 * auth, membership, alarms and the v2 store.
 *
 * <p>Any thread may read without locking. A read sees the state after the last completed command,
 * and is not affected by later ones. The reader and its views stay valid when a snapshot replaces
 * the state.
 */
public class StateReader {
    final AppliedState state;
    private final KvReader kv;
    private final LeaseReader leases;
    private final MembershipReader membership;
    private final StorageReader storage;
    private final Watches watches;

    StateReader(AppliedState state) {
        this.state = state;
        this.kv = new KvReader(state);
        this.leases = new LeaseReader(state);
        this.membership = new MembershipReader(state);
        this.storage = new StorageReader(state);
        this.watches = new Watches(state.watches);
    }

    /** Returns the view of the keys and their history. */
    public KvReader kv() {
        return kv;
    }

    /** Returns the view of the leases. */
    public LeaseReader leases() {
        return leases;
    }

    /** Returns the view of the members and the cluster version. */
    public MembershipReader membership() {
        return membership;
    }

    /** Returns the view of the state store as a whole. */
    public StorageReader storage() {
        return storage;
    }

    /** Returns the watches on v3 keys. */
    public Watches watches() {
        return watches;
    }

    /**
     * Checks the invariants of the key index and the watches, for tests. No other thread may use
     * the state meanwhile.
     *
     * @throws AssertionError if one is violated
     */
    public void checkInvariants() {
        KeyIndex.checkInvariants(state.snapshot.root());
        state.watches.checkInvariants();
    }

    /** Returns the users and roles as of the last applied command. */
    public AuthState auth() {
        return state.components.auth().state();
    }

    /** Returns the v2 store, for reads and watches. */
    public V2StoreReader v2Store() {
        return state.v2Store.store();
    }

    /** Returns the active alarms, ordered by type and then by member ID. */
    public List<Alarm> alarms() {
        return state.components.alarms().list();
    }

    /** Returns the tokens that the applied logouts have revoked. Only the writer may add one. */
    public RevokedTokens revokedTokens() {
        return state.components.auth().revokedTokens();
    }

    /** Returns the position of the last applied entry. */
    public LogPosition applied() {
        return state.snapshot.applied();
    }

    /** Returns the current revision, which is 1 for an empty store. */
    public long revision() {
        return state.snapshot.revision();
    }

    /** Returns the cluster protocol, which selects the rules by which commands are applied. */
    public ClusterProtocol protocol() {
        return state.protocol;
    }

    /** Returns the memory budget of this member. */
    public MemoryBudget memoryBudget() {
        return state.options.memory();
    }

    /**
     * Returns the value last stored under a name, whether or not it is committed, or null. The
     * array must not be modified.
     */
    public byte @Nullable [] meta(String name) {
        return state.components.meta().get(name);
    }

    /** Returns whether the state was restored, and awaits a {@link Command.CompleteRestore}. */
    public boolean isRestorePending() {
        return meta(MetaStore.RESTORE_PENDING_KEY) != null;
    }

    /** Returns the least amount by which the pending restore must raise the revision, or 0. */
    public long minRestoreBump() {
        byte[] record = meta(MetaStore.RESTORE_PENDING_KEY);
        return record == null ? 0 : MetaStore.minBump(record);
    }

    /**
     * Returns the time of the last restore or forced start, in milliseconds since the epoch, or 0
     * if there was none. Thread-safe.
     */
    public long restoredAtMillis() {
        byte[] record = meta(MetaStore.RESTORED_AT_KEY);
        return record == null ? 0 : ByteBuffer.wrap(record).getLong();
    }

    /**
     * Returns the index that the v2 store had when auth was last enabled while v2 accounts existed,
     * or 0 if that never happened. While auth is enabled, v2 accounts that were written at or
     * before that index grant no access. Thread-safe.
     */
    public long v2IndexAtAuthEnable() {
        byte[] record = meta(MetaStore.AUTH_ENABLED_AT_KEY);
        return record == null ? 0 : ByteBuffer.wrap(record).getLong();
    }

    /**
     * Checks a caller's permission for a command, against the applied state.
     *
     * @throws EtcdException if the caller lacks permission
     */
    public void requirePermission(Caller caller, Command command) {
        StateComponents current = state.components;
        new CommandAuthorizer(current.auth().state(), caller, current.leases()::keys)
                .require(command);
    }

    /** Rejects a command that an alarm blocks, or for which the caller lacks permission. */
    public void checkAllowed(Command command, Caller caller) {
        if (command instanceof Command.V2Write && caller.equals(Caller.PREAUTHORIZED)) return;
        state.components.alarms().checkNotBlocked(command);
        if (auth().enabled()) requirePermission(caller, command);
    }
}
