package io.quorate.engine.auth;

import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;

import org.jspecify.annotations.Nullable;

import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;

/**
 * Tokens that consist of random letters and a log index, such as {@code abcdefghijklmnop.42}. Every
 * member learns of a token by applying its login entry. It forgets the token after an idle timeout
 * measured by its own clock, on restart, or when the tokens exceed their memory limit. The token of
 * an external user also expires at the end of its session, by the wall clock.
 *
 * <p>As in etcd, the index is that of the entry before the login. Each member derives the token
 * itself, so Quorate and etcd members of one cluster must agree on this.
 */
final class SimpleTokenProvider implements TokenProvider {
    private static final String LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    private static final int PREFIX_LENGTH = 16;
    private static final Pattern FORMAT = Pattern.compile("[a-zA-Z]{16}\\.[0-9]+");

    /**
     * On members other than the issuer, a new token loses at most {@code 1/SYNCS_PER_TTL} of its
     * TTL.
     */
    private static final int SYNCS_PER_TTL = 10;

    /** The heap that a token retains, apart from its user name. */
    private static final int ENTRY_BYTES = 192;

    /** Eviction delays the apply thread in proportion to this. It is enough for 170,000 tokens. */
    private static final long MAX_BYTES = 32 << 20;

    private final Map<String, Entry> tokens = new ConcurrentHashMap<>();
    private final long ttlNanos;
    private final long maxBytes;
    private final LongSupplier nanoTime;
    private final InstantSource wallClock;
    private final RandomGenerator random;

    /** An upper bound on the heap that the tokens retain. Confined to the apply thread. */
    private long retainedBytes;

    /**
     * Creates the provider.
     *
     * @param random must be cryptographically secure
     */
    SimpleTokenProvider(
            long ttlNanos,
            long maxBytes,
            LongSupplier nanoTime,
            InstantSource wallClock,
            RandomGenerator random) {
        this.maxBytes = Math.min(maxBytes, MAX_BYTES);
        this.ttlNanos = ttlNanos;
        this.nanoTime = nanoTime;
        this.wallClock = wallClock;
        this.random = random;
    }

    @Override
    public String newPrefix() {
        StringBuilder prefix = new StringBuilder(PREFIX_LENGTH);
        for (int i = 0; i < PREFIX_LENGTH; i++) {
            prefix.append(LETTERS.charAt(random.nextInt(LETTERS.length())));
        }
        return prefix.toString();
    }

    @Override
    public void register(String user, String prefix, Result.Authenticated result, long notBefore) {
        add(formatToken(prefix, result), new Entry(user, null, notBefore + ttlNanos));
    }

    @Override
    public void register(
            ExternalSession session, String prefix, Result.Authenticated result, long notBefore) {
        add(formatToken(prefix, result), new Entry(session.user(), session, notBefore + ttlNanos));
    }

    private void add(String token, Entry entry) {
        if (retainedBytes > maxBytes) evict();
        tokens.put(token, entry);
        retainedBytes += entry.memoryBytes();
    }

    /**
     * Reduces the tokens to three quarters of the limit. Drops the least recently used tokens of
     * the users who have the most, so that one user's logins do not log out the others.
     */
    private void evict() {
        record Candidate(String token, Entry entry, long remainingNanos) {}
        record Ranked(Candidate candidate, long userBytes) {}

        long now = nanoTime.getAsLong();
        List<Candidate> candidates = new ArrayList<>();
        tokens.forEach((token, entry) ->
                candidates.add(new Candidate(token, entry, entry.expiryNanos - now)));
        candidates.sort(Comparator.comparingLong(Candidate::remainingNanos).reversed());

        Map<String, Long> bytesByUser = new HashMap<>();
        List<Ranked> ranking = new ArrayList<>();
        for (Candidate candidate : candidates) {
            Entry entry = candidate.entry;
            long userBytes = bytesByUser.merge(entry.user, entry.memoryBytes(), Long::sum);
            ranking.add(new Ranked(candidate, userBytes));
        }
        ranking.sort(Comparator.comparingLong(Ranked::userBytes));

        retainedBytes = 0;
        for (Ranked ranked : ranking) {
            if (retainedBytes < maxBytes / 4 * 3) {
                retainedBytes += ranked.candidate.entry.memoryBytes();
            } else tokens.remove(ranked.candidate.token);
        }
    }

    @Override
    public OptionalLong syncIntervalNanos() {
        return OptionalLong.of(ttlNanos / SYNCS_PER_TTL);
    }

    @Override
    public String issue(String user, String prefix, Result.Authenticated result) {
        String token = formatToken(prefix, result);
        // The issuing member knows exactly when the TTL starts.
        Entry entry = tokens.get(token);
        if (entry != null) entry.expiryNanos = nanoTime.getAsLong() + ttlNanos;
        return token;
    }

    @Override
    public String issue(ExternalSession session, String prefix, Result.Authenticated result) {
        return issue(session.user(), prefix, result);
    }

    @Override
    public boolean hasOwnFormat(String token) {
        return FORMAT.matcher(token).matches();
    }

    private static String formatToken(String prefix, Result.Authenticated result) {
        return prefix + "." + Long.toUnsignedString(result.index() - 1);
    }

    @Override
    public OptionalLong requiredIndex(String token) {
        int dotIndex = token.indexOf('.');
        try {
            return dotIndex < 0
                    ? OptionalLong.empty()
                    : OptionalLong.of(Long.parseLong(token.substring(dotIndex + 1)) + 1);
        } catch (NumberFormatException e) {
            return OptionalLong.empty();
        }
    }

    @Override
    public Optional<Caller> resolveCaller(String token, long authRevision) {
        Entry entry = tokens.get(token);
        long now = nanoTime.getAsLong();
        if (entry == null || isExpired(entry, now)) {
            return Optional.empty();
        }
        entry.expiryNanos = now + ttlNanos;
        return Optional.of(
                entry.session == null
                        ? new Caller(entry.user, authRevision)
                        : entry.session.toCaller(authRevision));
    }

    @Override
    public long sessionExpiry(String token) {
        Entry entry = tokens.get(token);
        return entry == null || entry.session == null ? 0 : entry.session.expiry();
    }

    private boolean isExpired(Entry entry, long nowNanos) {
        return nowNanos - entry.expiryNanos > 0
                || (entry.session != null && entry.session.isExpired(wallClock));
    }

    @Override
    public Optional<TokenId> idOf(String token) {
        return Optional.of(new TokenId(token, 0));
    }

    @Override
    public void forget(String tokenId) {
        tokens.remove(tokenId);
    }

    @Override
    public void invalidate(String user) {
        tokens.values().removeIf(entry -> entry.session == null && entry.user.equals(user));
    }

    @Override
    public void invalidateAll() {
        tokens.clear();
    }

    @Override
    public void purgeExpired() {
        long now = nanoTime.getAsLong();
        tokens.values().removeIf(entry -> isExpired(entry, now));
    }

    private static final class Entry {
        final String user;

        /** Null for a local user. */
        final @Nullable ExternalSession session;

        volatile long expiryNanos;

        Entry(String user, @Nullable ExternalSession session, long expiryNanos) {
            this.user = user;
            this.session = session;
            this.expiryNanos = expiryNanos;
        }

        long memoryBytes() {
            return ENTRY_BYTES + (session == null ? 2L * user.length() : session.memoryBytes());
        }
    }
}
