package io.quorate.engine.state.compat;

import io.quorate.engine.state.mvcc.RecordReader;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.MetaStore;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The cluster protocol version, which selects the rules by which entries are applied (ADR 24). It
 * is replicated state: only a log entry or a snapshot changes it.
 *
 * <pre>
 * version  rules                                           stored record
 *
 * 0        those of the etcd release of the cluster        sinceIndex, settings
 * 1        those of builds without version negotiation     none, or only sinceIndex
 * 2        as 1, but a user or role is limited to 8 MiB    all components
 * 3        as 2, and entries can have external users       all components
 * </pre>
 *
 * <p>The ninth byte of a record is the version. Builds without version negotiation cannot parse the
 * record of version 2, so they do not start on such a store.
 *
 * @param version from {@link #ETCD} to {@link #LATEST}
 * @param sinceIndex the index of the last entry that a peer may be unable to apply correctly, or 0.
 *     A peer that lacks this entry needs a snapshot
 * @param etcdMinorVersion the minor number of the cluster version when the cluster last left
 *     version 0, or 0 if there was none
 * @param etcdSettings this member's settings for version 0; not replicated
 */
public record ClusterProtocol(
        int version, long sinceIndex, int etcdMinorVersion, EtcdApplySettings etcdSettings) {
    /** The version at which etcd can be a member. */
    public static final int ETCD = 0;

    /** The version of builds that do not negotiate a version and do not use etcd's transport. */
    public static final int LEGACY = 1;

    /** The first version that is entered through a log entry. */
    public static final int NEGOTIATED = 2;

    /** The first version whose entries can carry the roles of an external user (ADR 32). */
    public static final int EXTERNAL_USERS = 3;

    /** The highest version that this build supports. */
    public static final int LATEST = 3;

    /** The key in the {@code meta} keyspace. The record is excluded from snapshot files. */
    public static final String META_KEY = "rules";

    /** The state of a new cluster, and of data that is imported from one of etcd's formats. */
    public static final ClusterProtocol ETCD_COMPATIBLE =
            new ClusterProtocol(ETCD, 0, 0, EtcdApplySettings.DEFAULT);

    private static final int ETCD_RECORD_BYTES = 20;
    private static final int NEGOTIATED_RECORD_BYTES = 18;

    /** Reads the record of a state store; see {@link #decode}. */
    public static ClusterProtocol load(ReadView view) {
        return decode(view.get(Keyspaces.META, MetaStore.key(META_KEY)));
    }

    /**
     * Decodes a stored record.
     *
     * @param record null if the store has none
     * @throws StorageException.IncompatibleFormatException if the version is above {@link #LATEST}
     * @throws StorageException.CorruptionException if the record is malformed
     */
    public static ClusterProtocol decode(byte @Nullable [] record) {
        if (record == null) return new ClusterProtocol(LEGACY, 0, 0, EtcdApplySettings.DEFAULT);
        if (record.length < Long.BYTES) throw malformedRecord();
        ByteBuffer in = ByteBuffer.wrap(record);
        long sinceIndex = in.getLong();
        if (!in.hasRemaining()) {
            return new ClusterProtocol(LEGACY, sinceIndex, 0, EtcdApplySettings.DEFAULT);
        }
        int version = record[Long.BYTES];
        if (version > LATEST) {
            throw new StorageException.IncompatibleFormatException(unsupportedMessage(version));
        }
        if (version == ETCD && record.length == ETCD_RECORD_BYTES) {
            return new ClusterProtocol(
                    ETCD, sinceIndex, 0, new EtcdApplySettings(in.getLong(), in.getInt()));
        }
        if (version < NEGOTIATED || record.length != NEGOTIATED_RECORD_BYTES) {
            throw malformedRecord();
        }
        return new ClusterProtocol(
                in.get(), sinceIndex, in.get(), new EtcdApplySettings(in.getInt(), in.getInt()));
    }

    private static StorageException malformedRecord() {
        return RecordReader.malformedRecordException(Keyspaces.META, META_KEY);
    }

    /** Returns the error message for a version above {@link #LATEST}. */
    public static String unsupportedMessage(int version) {
        return "the cluster uses protocol version %d, but this build supports only versions up to %d; upgrade this member"
                .formatted(version, LATEST);
    }

    /** Returns the record to store under {@link #META_KEY}. */
    public byte[] encode() {
        if (version == LEGACY) return ByteBuffer.allocate(Long.BYTES).putLong(sinceIndex).array();
        if (version == ETCD) {
            return ByteBuffer.allocate(ETCD_RECORD_BYTES)
                    .putLong(sinceIndex)
                    .putLong(etcdSettings.minLeaseTtl())
                    .putInt(etcdSettings.maxLearners())
                    .array();
        }
        return ByteBuffer.allocate(NEGOTIATED_RECORD_BYTES)
                .putLong(sinceIndex)
                .put((byte) version)
                .put((byte) etcdMinorVersion)
                .putInt(Math.toIntExact(etcdSettings.minLeaseTtl()))
                .putInt(etcdSettings.maxLearners())
                .array();
    }

    /** Returns whether the log is applied as etcd applies it. */
    public boolean isEtcdCompatible() {
        return version == ETCD;
    }

    /** Returns whether entries can carry the roles of an external user. */
    public boolean supportsExternalUsers() {
        return version >= EXTERNAL_USERS;
    }

    /** Returns the cluster version to restore on a return to version 0, such as {@code 3.5.0}. */
    public Optional<String> etcdClusterVersion() {
        return etcdMinorVersion == 0
                ? Optional.empty()
                : Optional.of("3." + etcdMinorVersion + ".0");
    }

    /**
     * Returns the state after an entry that sets the version.
     *
     * @param index the index of the entry
     * @param release the etcd release of the cluster version before the entry
     */
    public ClusterProtocol withVersion(int newVersion, long index, EtcdReleaseLine release) {
        if (newVersion == version) return this;
        // etcd cannot apply the entries before a return to version 0. No entry marks the start of
        // version 1, so a new member would apply the entries of that version by the wrong rules.
        long newSinceIndex = newVersion == ETCD || version == LEGACY ? index : sinceIndex;
        int minorVersion = version == ETCD ? release.minorVersion() : etcdMinorVersion;
        return new ClusterProtocol(
                newVersion, newSinceIndex, newVersion == ETCD ? 0 : minorVersion, etcdSettings);
    }

    /** Returns a copy with another {@link #sinceIndex}. */
    public ClusterProtocol withSinceIndex(long index) {
        return new ClusterProtocol(version, index, etcdMinorVersion, etcdSettings);
    }

    /** Returns a copy with other {@link #etcdSettings}. */
    public ClusterProtocol withEtcdSettings(EtcdApplySettings settings) {
        return new ClusterProtocol(version, sinceIndex, etcdMinorVersion, settings);
    }
}
