package io.quorate.engine.service.console.keys;

import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.LockKeys;
import io.quorate.engine.service.console.query.QueryBudget;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.mvcc.KeyScan;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Lists one page of the locks and elections that match a text: first those with waiters, and then
 * the others, each in key order. The text is a part of the name, or the key or lease ID of a claim.
 *
 * <p>A <em>claim</em> is a key named {@code NAME/LEASE} that is attached to that lease. The Java
 * client may append {@code -N}. The claims of a name form its queue, and the one with the lowest
 * create revision is the holder. Other keys under {@code NAME/} are not part of the queue, but
 * etcd's clients wait for the older ones too. A queue then has no holder.
 */
public record LockQueuesQuery(KvReader reader) implements QueryHandler {
    static final int PAGE_SIZE = 50;
    private static final int MIN_LISTED_CLAIMS = 10;
    private static final int MAX_LISTED_CLAIMS = 1000;
    private static final int MAX_VALUE_BYTES = 4096;
    private static final int EXCERPT_BYTES = 400;
    private static final String OWNER_LABEL = "owner=";
    private static final Comparator<KeyScan.Version> QUEUE_ORDER =
            Comparator.comparingLong(KeyScan.Version::createRevision)
                    .thenComparing(KeyScan.Version::key, Arrays::compareUnsigned);

    /**
     * A holder or waiter.
     *
     * @param lease the hexadecimal lease ID
     * @param value the start of the value, which names the owner or candidate; empty if it is large
     */
    record Claim(byte[] key, String lease, long createRevision, byte[] value) {}

    /**
     * One lock or election.
     *
     * @param key the name, followed by a slash
     * @param claims the holder, followed by the next waiters. Empty if the name has too many keys
     *     for one query, because a partial scan could name the wrong holder
     * @param blockedBy the oldest other key for which the first claim waits, if it is no holder
     * @param breakable whether there is a holder, and the user may delete its key
     */
    record Queue(
            byte[] key,
            int length,
            List<Claim> claims,
            Optional<byte[]> blockedBy,
            boolean breakable) {}

    /**
     * One page of queues.
     *
     * @param next where to resume: the ordinal of the {@link Pass}, followed by a key
     */
    record Page(List<Queue> rows, Optional<byte[]> next) {}

    /** The scans of the keys, in their order. */
    private enum Pass {
        WITH_WAITERS,
        WITHOUT_WAITERS
    }

    @Override
    public Page execute(QueryContext context) {
        return VisibleKeys.runQuery(reader, context, keys -> new Scan(keys, context).run());
    }

    /** Returns the name and slash of the queue in which a key is a claim. */
    private static Optional<byte[]> queueOf(KeyScan.Version version) {
        int start = LockKeys.claimStart(Latin1Strings.of(version.key()), version.lease());
        return start < 0 ? Optional.empty() : Optional.of(Arrays.copyOf(version.key(), start));
    }

    private static final class Scan {
        private final VisibleKeys keys;
        private final byte[] from;
        private final QueryBudget budget;
        private final SubstringMatcher matcher;
        private final String pasted;
        private final int maxClaims;
        private final List<Queue> rows = new ArrayList<>();
        private byte[] previousQueue = {};
        private Optional<byte[]> next = Optional.empty();
        private boolean hasAdvanced;

        Scan(VisibleKeys keys, QueryContext context) {
            var arguments = context.arguments();
            this.keys = keys;
            this.from = arguments.bytes("from");
            this.budget = context.budget();
            this.matcher = new SubstringMatcher(arguments.bytes("text"));
            this.pasted = Latin1Strings.of(arguments.bytes("text")).strip();
            this.maxClaims =
                    Math.clamp(arguments.number("claims"), MIN_LISTED_CLAIMS, MAX_LISTED_CLAIMS);
        }

        Page run() {
            KeySpan rest =
                    from.length == 0
                            ? KeySpan.ALL
                            : new KeySpan(Arrays.copyOfRange(from, 1, from.length), null);
            if (from.length > 0 && from[0] == Pass.WITHOUT_WAITERS.ordinal()) {
                scan(Pass.WITHOUT_WAITERS, rest);
            } else if (scan(Pass.WITH_WAITERS, rest)) {
                scan(Pass.WITHOUT_WAITERS, KeySpan.ALL);
            }
            return new Page(rows, next);
        }

        /** Returns false if the page has ended. */
        private boolean scan(Pass pass, KeySpan range) {
            previousQueue = new byte[0];
            return keys.ascend(
                    range,
                    version -> {
                        if (rows.size() < PAGE_SIZE && budget.tryStep() && visit(pass, version)) {
                            hasAdvanced = true;
                        } else {
                            next = Optional.of(cursor(pass, version.key()));
                        }
                        return next.isEmpty();
                    });
        }

        private static byte[] cursor(Pass pass, byte[] key) {
            return ByteBuffer.allocate(1 + key.length).put((byte) pass.ordinal()).put(key).array();
        }

        /** Returns false if the key is left for the next page, which has a new budget. */
        private boolean visit(Pass pass, KeyScan.Version version) {
            byte[] queue = queueOf(version).orElse(previousQueue);
            if (Arrays.equals(queue, previousQueue) || !matches(queue, version)) return true;
            previousQueue = queue;
            if (!keys.viewer().canRead(KeySpan.prefix(queue))) return true;

            var claims = new Claims(queue, version.key());
            boolean isComplete = keys.ascend(KeySpan.prefix(queue), claims::visit);
            if (claims.isListedEarlier) return true;
            if (!isComplete && hasAdvanced) return false;
            if (!isComplete) {
                rows.add(
                        new Queue(
                                budget.chargeResponse(queue),
                                0,
                                List.of(),
                                Optional.empty(),
                                false));
                return true;
            }
            Optional<byte[]> blockedBy = claims.blockedBy();
            boolean hasWaiters = claims.length > 1 || blockedBy.isPresent();
            if (hasWaiters == (pass == Pass.WITH_WAITERS)) {
                rows.add(
                        new Queue(
                                budget.chargeResponse(queue),
                                claims.length,
                                claims.oldest.stream().map(this::describe).toList(),
                                blockedBy.map(budget::chargeResponse),
                                blockedBy.isEmpty()
                                        && keys.viewer().canWrite(claims.oldest.first().key())));
            }
            return true;
        }

        /** etcdctl may pad a lease ID with zeros, and the JSON API prints it in decimal. */
        private boolean matches(byte[] queue, KeyScan.Version claim) {
            return matcher.isIn(queue)
                    || pasted.equals(Latin1Strings.of(claim.key()))
                    || pasted.equalsIgnoreCase(LockKeys.claim(claim.lease()))
                    || pasted.equalsIgnoreCase(HexFormat.of().toHexDigits(claim.lease()))
                    || pasted.equals(Long.toString(claim.lease()));
        }

        /** Returns the value of a claim, or no bytes if it is large. */
        private byte[] valueOf(KeyScan.Version claim) {
            return claim.valueBytes() <= MAX_VALUE_BYTES
                    ? budget.chargeRead(claim.value())
                    : new byte[0];
        }

        /** Only the Java client labels a claim with its owner, or gives its key a suffix. */
        private boolean isOfJavaClient(KeyScan.Version claim) {
            return !Latin1Strings.of(claim.key()).endsWith("/" + LockKeys.claim(claim.lease()))
                    || Latin1Strings.of(valueOf(claim)).startsWith(OWNER_LABEL);
        }

        private Claim describe(KeyScan.Version version) {
            return new Claim(
                    budget.chargeResponse(version.key()),
                    Long.toString(version.lease(), 16),
                    version.createRevision(),
                    budget.chargeResponse(Excerpts.of(valueOf(version), 0, EXCERPT_BYTES)));
        }

        /** Collects one queue. A queue is listed once, at its first matching claim in key order. */
        private final class Claims {
            final TreeSet<KeyScan.Version> oldest = new TreeSet<>(QUEUE_ORDER);
            int length;
            boolean isListedEarlier;
            private final byte[] queue;
            private final byte[] foundAt;
            private KeyScan.@Nullable Version oldestOtherKey;

            Claims(byte[] queue, byte[] foundAt) {
                this.queue = queue;
                this.foundAt = foundAt;
            }

            boolean visit(KeyScan.Version version) {
                if (queueOf(version).filter(name -> Arrays.equals(name, queue)).isPresent()) {
                    isListedEarlier =
                            Arrays.compareUnsigned(version.key(), foundAt) < 0
                                    && matches(queue, version);
                    length++;
                    oldest.add(version);
                    if (oldest.size() > maxClaims) oldest.removeLast();
                } else if (!version.isDeletion()
                        && (oldestOtherKey == null
                                || QUEUE_ORDER.compare(version, oldestOtherKey) < 0)) {
                    oldestOtherKey = version;
                }
                return !isListedEarlier && budget.tryStep();
            }

            Optional<byte[]> blockedBy() {
                KeyScan.Version first = oldest.first();
                return Optional.ofNullable(oldestOtherKey)
                        .filter(other ->
                                other.createRevision() < first.createRevision()
                                        && !isOfJavaClient(first))
                        .map(KeyScan.Version::key);
            }
        }
    }
}
