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
 * version  rules                                      stored record
 *
 * 0        those of the etcd release of the cluster   sinceIndex, settings
 * 3        Quorate's own                              all components
 * 4        also logout and own password changes       all components
 * </pre>
 *
 * <p>The ninth byte of a record is the version. No release has used versions 1 and 2.
 *
 * @param version {@link #ETCD}, or from {@link #NATIVE} to {@link #LATEST}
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

    /** The lowest version of native mode, in which Quorate's own rules apply. */
    public static final int NATIVE = 3;

    /** The lowest version at which users can log out and change their own password. */
    public static final int SELF_SERVICE = 4;

    /** The highest version that this build supports. */
    public static final int LATEST = 4;

    /** The key in the {@code meta} keyspace. The record is excluded from snapshot files. */
    public static final String META_KEY = "rules";

    /** The state of a new cluster, and of data that is imported from one of etcd's formats. */
    public static final ClusterProtocol ETCD_COMPATIBLE =
            new ClusterProtocol(ETCD, 0, 0, EtcdApplySettings.DEFAULT);

    private static final int ETCD_RECORD_BYTES = 20;
    private static final int NATIVE_RECORD_BYTES = 18;

    /** Reads the record of a state store; see {@link #decode}. */
    public static ClusterProtocol load(ReadView view) {
        return decode(view.get(Keyspaces.META, MetaStore.key(META_KEY)));
    }

    /**
     * Decodes a stored record.
     *
     * @param record null if the store has none, which stands for version 0
     * @throws StorageException.IncompatibleFormatException if the version is not supported
     * @throws StorageException.CorruptionException if the record is malformed
     */
    public static ClusterProtocol decode(byte @Nullable [] record) {
        if (record == null) return ETCD_COMPATIBLE;
        if (record.length <= Long.BYTES) throw malformedRecord();
        ByteBuffer in = ByteBuffer.wrap(record);
        long sinceIndex = in.getLong();
        int version = record[Long.BYTES];
        if (version > ETCD && !isSupported(version)) {
            throw new StorageException.IncompatibleFormatException(unsupportedMessage(version));
        }
        if (version == ETCD && record.length == ETCD_RECORD_BYTES) {
            return new ClusterProtocol(
                    ETCD, sinceIndex, 0, new EtcdApplySettings(in.getLong(), in.getInt()));
        }
        if (version < NATIVE || record.length != NATIVE_RECORD_BYTES) {
            throw malformedRecord();
        }
        return new ClusterProtocol(
                in.get(), sinceIndex, in.get(), new EtcdApplySettings(in.getInt(), in.getInt()));
    }

    private static StorageException malformedRecord() {
        return RecordReader.malformedRecordException(Keyspaces.META, META_KEY);
    }

    /** Returns whether this build can apply entries by the rules of a version. */
    public static boolean isSupported(int version) {
        return version == ETCD || (version >= NATIVE && version <= LATEST);
    }

    /** Returns the error message for a version that is not {@linkplain #isSupported supported}. */
    public static String unsupportedMessage(int version) {
        return version > LATEST
                ? "the cluster uses protocol version %d, but this build supports only versions up to %d; upgrade this member"
                        .formatted(version, LATEST)
                : "the cluster uses protocol version %d, which this build no longer supports; save a snapshot with the build that the cluster runs, and restore it with this one"
                        .formatted(version);
    }

    /** Returns the record to store under {@link #META_KEY}. */
    public byte[] encode() {

        if (version == ETCD) {
            return ByteBuffer.allocate(ETCD_RECORD_BYTES)
                    .putLong(sinceIndex)
                    .putLong(etcdSettings.minLeaseTtl())
                    .putInt(etcdSettings.maxLearners())
                    .array();
        }
        return ByteBuffer.allocate(NATIVE_RECORD_BYTES)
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
        // etcd cannot apply the entries before a return to version 0.
        long newSinceIndex = newVersion == ETCD ? index : sinceIndex;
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
