package io.quorate.engine.state.auth;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.Sha256;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.mvcc.RecordReader;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.WriteBatch;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The IDs of the tokens that users have logged out with. Thread-safe; reads take no lock.
 *
 * <p>The keyspace {@code auth} has a record for each: the key is {@code revokedToken/ID}, and the
 * value is the expiry and a hash of the user name, as two big-endian longs. etcd copies these
 * records without reading them. Each logout deletes the records that have expired by its own time,
 * so all members delete the same ones.
 *
 * <p>No logout is refused. At a limit, the older half of the user's records is replaced with one
 * <em>cutoff</em>, which revokes all tokens of that user that expire no later. A user therefore
 * adds at most three records beyond {@link #MAX_TOKENS}.
 */
public final class RevokedTokens {
    /** The limit for one user, which keeps a single user from reaching {@link #MAX_TOKENS}. */
    static final int MAX_TOKENS_PER_USER = 256;

    static final int MAX_TOKENS = 8192;

    /** How long a record outlives its token, because the clocks of the members differ. */
    static final long GRACE_SECONDS = 3600;

    private static final String KEY_PREFIX = "revokedToken/";

    /** No token ID begins with this. */
    private static final String CUTOFF_PREFIX = "*";

    private static final int RECORD_BYTES = 2 * Long.BYTES;
    private static final Comparator<Map.Entry<String, Revocation>> BY_EXPIRY =
            Comparator.comparingLong(entry -> entry.getValue().expiry);

    private record Revocation(long expiry, long userHash) {}

    private final Map<String, Revocation> byId = new ConcurrentHashMap<>();

    /** False until the first cutoff, so that a check of a request or an event needs no hash. */
    private volatile boolean mayHaveCutoff;

    /** Creates an empty set. */
    public RevokedTokens() {}

    /** Loads the stored set. */
    RevokedTokens(ReadView view) {
        try (Cursor cursor = view.cursor(Keyspaces.AUTH, key(""), null, false)) {
            while (cursor.next()) {
                String key = new String(cursor.key(), StandardCharsets.UTF_8);
                if (!key.startsWith(KEY_PREFIX)) break;
                ByteBuffer record = ByteBuffer.wrap(cursor.value());
                if (record.remaining() != RECORD_BYTES) {
                    throw RecordReader.malformedRecordException(Keyspaces.AUTH, KEY_PREFIX);
                }
                byId.put(
                        key.substring(KEY_PREFIX.length()),
                        new Revocation(record.getLong(), record.getLong()));
            }
        }
        mayHaveCutoff = byId.keySet().stream().anyMatch(id -> id.startsWith(CUTOFF_PREFIX));
    }

    public boolean isEmpty() {
        return byId.isEmpty();
    }

    /**
     * Returns whether a token is revoked.
     *
     * @param expiry in seconds since the epoch, or 0 for a token that a logout deletes, to which no
     *     cutoff applies
     */
    public boolean contains(String user, String tokenId, long expiry) {
        if (byId.containsKey(tokenId)) return true;
        if (expiry == 0 || !mayHaveCutoff) return false;
        Revocation cutoff = byId.get(cutoffId(hash(user)));
        return cutoff != null && expiry <= cutoff.expiry;
    }

    /** Adds a token in memory only. */
    public void add(AuthCommand.Logout logout) {
        apply(logout, new WriteBatch());
    }

    /** Adds a token, and removes the expired ones. */
    synchronized void apply(AuthCommand.Logout logout, WriteBatch batch) {
        long userHash = hash(logout.user());
        ids(each -> each.expiry < logout.now() - GRACE_SECONDS).forEach(id -> remove(id, batch));
        List<String> ofUser = ids(each -> each.userHash == userHash);
        if (ofUser.size() >= MAX_TOKENS_PER_USER || byId.size() >= MAX_TOKENS) {
            ofUser.remove(cutoffId(userHash));
            replaceWithCutoff(ofUser.subList(0, Math.ceilDiv(ofUser.size(), 2)), userHash, batch);
        }
        put(logout.tokenId(), new Revocation(logout.expiry(), userHash), batch);
    }

    /**
     * Returns the IDs of the matching records by their expiry, in the same order on all members.
     */
    private List<String> ids(Predicate<Revocation> filter) {
        return byId.entrySet().stream()
                .filter(entry -> filter.test(entry.getValue()))
                .sorted(BY_EXPIRY.thenComparing(Map.Entry::getKey))
                .map(Map.Entry::getKey)
                .collect(Collectors.toCollection(ArrayList::new));
    }

    /** Raises the cutoff first, so that a concurrent read finds either it or the ID. */
    private void replaceWithCutoff(List<String> ids, long userHash, WriteBatch batch) {
        if (ids.isEmpty()) return;
        mayHaveCutoff = true;
        Revocation latest = requireNonNull(byId.get(ids.getLast()));
        Revocation cutoff = byId.get(cutoffId(userHash));
        if (cutoff == null || cutoff.expiry < latest.expiry) put(cutoffId(userHash), latest, batch);
        ids.forEach(id -> remove(id, batch));
    }

    private void put(String id, Revocation revocation, WriteBatch batch) {
        byId.put(id, revocation);
        batch.put(
                Keyspaces.AUTH,
                key(id),
                ByteBuffer.allocate(RECORD_BYTES)
                        .putLong(revocation.expiry)
                        .putLong(revocation.userHash)
                        .array());
    }

    private void remove(String id, WriteBatch batch) {
        byId.remove(id);
        batch.delete(Keyspaces.AUTH, key(id));
    }

    private static String cutoffId(long userHash) {
        return CUTOFF_PREFIX + Long.toHexString(userHash);
    }

    private static byte[] key(String tokenId) {
        return AuthRecordCodec.utf8(KEY_PREFIX + tokenId);
    }

    /** A name can have 32 KiB. */
    private static long hash(String user) {
        byte[] digest = Sha256.newDigest().digest(AuthRecordCodec.utf8(user));
        return ByteBuffer.wrap(digest).getLong();
    }
}
