package io.quorate.engine.state.auth;

import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.mvcc.RecordReader;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.WriteBatch;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The IDs of the tokens that users have logged out with. Thread-safe; reads take no lock.
 *
 * <p>The keyspace {@code auth} has a record for each: the key is {@code revokedToken/ID}, and the
 * value is the expiry and a hash of the user name, as two big-endian longs. etcd copies these
 * records without reading them. Each logout deletes the records that have expired by its own time,
 * so all members delete the same ones.
 */
public final class RevokedTokens {
    /** The limit for one user, so that nobody can use up {@link #MAX_TOKENS}. */
    static final int MAX_TOKENS_PER_USER = 256;

    static final int MAX_TOKENS = 8192;

    /** How long a record outlives its token, because the clocks of the members differ. */
    static final long GRACE_SECONDS = 3600;

    private static final String KEY_PREFIX = "revokedToken/";
    private static final int RECORD_BYTES = 2 * Long.BYTES;

    private record Revocation(long expiry, long userHash) {}

    private final Map<String, Revocation> byId = new ConcurrentHashMap<>();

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
    }

    public boolean isEmpty() {
        return byId.isEmpty();
    }

    public boolean contains(String tokenId) {
        return byId.containsKey(tokenId);
    }

    /**
     * Adds a token in memory, and removes the expired ones.
     *
     * @return the IDs that were removed
     * @throws EtcdException OVERLOADED if the user or all users have too many revoked tokens, in
     *     which case nothing has changed
     */
    public synchronized List<String> add(AuthCommand.Logout logout) {
        long userHash = hash(logout.user());
        long oldest = logout.now() - GRACE_SECONDS;
        List<String> expired =
                byId.entrySet().stream()
                        .filter(entry -> entry.getValue().expiry < oldest)
                        .map(Map.Entry::getKey)
                        .sorted()
                        .toList();
        long ofUser =
                byId.values().stream()
                        .filter(each -> each.userHash == userHash && each.expiry >= oldest)
                        .count();
        if (ofUser >= MAX_TOKENS_PER_USER || byId.size() - expired.size() >= MAX_TOKENS) {
            throw EtcdError.OVERLOADED.exception();
        }
        expired.forEach(byId::remove);
        byId.put(logout.tokenId(), new Revocation(logout.expiry(), userHash));
        return expired;
    }

    /** Like {@link #add}, and stores the change. */
    void apply(AuthCommand.Logout logout, WriteBatch batch) {
        for (String expired : add(logout)) batch.delete(Keyspaces.AUTH, key(expired));
        batch.put(
                Keyspaces.AUTH,
                key(logout.tokenId()),
                ByteBuffer.allocate(RECORD_BYTES)
                        .putLong(logout.expiry())
                        .putLong(hash(logout.user()))
                        .array());
    }

    private static byte[] key(String tokenId) {
        return AuthRecordCodec.utf8(KEY_PREFIX + tokenId);
    }

    /** A name can have 32 KiB. */
    private static long hash(String user) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(AuthRecordCodec.utf8(user));
            return ByteBuffer.wrap(digest).getLong();
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every Java platform has SHA-256", e);
        }
    }
}
