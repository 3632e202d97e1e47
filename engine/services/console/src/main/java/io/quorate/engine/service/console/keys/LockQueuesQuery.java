package io.quorate.engine.service.console.keys;

import io.quorate.api.common.Latin1Strings;
import io.quorate.engine.service.console.query.QueryBudget;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.mvcc.KeyScan;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Lists one page of the locks and elections whose names contain a text, in key order.
 *
 * <p>A <em>claim</em> is a key named {@code NAME/LEASE} that is attached to that lease. The Java
 * client may append {@code -N}. The claims of a name form its queue, and the one with the lowest
 * create revision is the holder. Other keys are not part of a queue.
 */
public record LockQueuesQuery(KvReader reader) implements QueryHandler {
    static final int PAGE_SIZE = 50;
    private static final int MIN_LISTED_CLAIMS = 10;
    private static final int MAX_LISTED_CLAIMS = 1000;
    private static final int MAX_VALUE_BYTES = 4096;
    private static final int EXCERPT_BYTES = 400;
    private static final Pattern SUFFIX = Pattern.compile("(-[0-9]+)?");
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
     * @param breakable whether the user may delete the holder's key
     */
    record Queue(byte[] key, int length, List<Claim> claims, boolean breakable) {}

    /**
     * One page of queues.
     *
     * @param next the key at which to resume the scan
     */
    record Page(List<Queue> rows, Optional<byte[]> next) {}

    @Override
    public Page execute(QueryContext context) {
        return VisibleKeys.runQuery(reader, context, keys -> new Scan(keys, context).run());
    }

    /** Returns the name and slash of the queue in which a key is a claim. */
    private static Optional<byte[]> queueOf(KeyScan.Version version) {
        if (version.lease() == 0) return Optional.empty();
        String key = Latin1Strings.of(version.key());
        String lease = Long.toString(version.lease(), 16);
        int start = key.lastIndexOf('/') + 1;
        return start > 0
                        && key.startsWith(lease, start)
                        && SUFFIX.matcher(key.substring(start + lease.length())).matches()
                ? Optional.of(Arrays.copyOf(version.key(), start))
                : Optional.empty();
    }

    private static final class Scan {
        private final VisibleKeys keys;
        private final KeySpan range;
        private final QueryBudget budget;
        private final SubstringMatcher matcher;
        private final int minLength;
        private final int maxClaims;
        private final List<Queue> rows = new ArrayList<>();
        private byte[] previousQueue = {};
        private Optional<byte[]> next = Optional.empty();
        private boolean hasAdvanced;

        Scan(VisibleKeys keys, QueryContext context) {
            var arguments = context.arguments();
            this.keys = keys;
            this.range = arguments.remainingRange();
            this.budget = context.budget();
            this.matcher = new SubstringMatcher(arguments.bytes("text"));
            this.minLength = arguments.flag("contended") ? 2 : 1;
            this.maxClaims =
                    Math.clamp(arguments.number("claims"), MIN_LISTED_CLAIMS, MAX_LISTED_CLAIMS);
        }

        Page run() {
            keys.ascend(
                    range,
                    version -> {
                        if (rows.size() < PAGE_SIZE && budget.tryStep() && visit(version)) {
                            hasAdvanced = true;
                        } else {
                            next = Optional.of(version.key());
                        }
                        return next.isEmpty();
                    });
            return new Page(rows, next);
        }

        /** Returns false if the key is left for the next page, which has a new budget. */
        private boolean visit(KeyScan.Version version) {
            byte[] queue = queueOf(version).orElse(previousQueue);
            if (Arrays.equals(queue, previousQueue)) return true;
            previousQueue = queue;
            if (!matcher.isIn(queue) || !keys.viewer().canRead(KeySpan.prefix(queue))) return true;

            var claims = new Claims(queue, version.key());
            boolean isComplete = keys.ascend(KeySpan.prefix(queue), claims::visit);
            if (claims.isListedEarlier) return true;
            if (!isComplete && hasAdvanced) return false;
            if (!isComplete) {
                rows.add(new Queue(budget.chargeResponse(queue), 0, List.of(), false));
            } else if (claims.length >= minLength) {
                rows.add(
                        new Queue(
                                budget.chargeResponse(queue),
                                claims.length,
                                claims.oldest.stream().map(this::describe).toList(),
                                keys.viewer().canWrite(claims.oldest.first().key())));
            }
            return true;
        }

        private Claim describe(KeyScan.Version version) {
            byte[] value =
                    version.valueBytes() <= MAX_VALUE_BYTES
                            ? budget.chargeRead(version.value())
                            : new byte[0];
            return new Claim(
                    budget.chargeResponse(version.key()),
                    Long.toString(version.lease(), 16),
                    version.createRevision(),
                    budget.chargeResponse(Excerpts.of(value, 0, EXCERPT_BYTES)));
        }

        /** Collects one queue. A queue is listed once, at its first claim in key order. */
        private final class Claims {
            final TreeSet<KeyScan.Version> oldest = new TreeSet<>(QUEUE_ORDER);
            int length;
            boolean isListedEarlier;
            private final byte[] queue;
            private final byte[] foundAt;

            Claims(byte[] queue, byte[] foundAt) {
                this.queue = queue;
                this.foundAt = foundAt;
            }

            boolean visit(KeyScan.Version version) {
                if (queueOf(version).filter(name -> Arrays.equals(name, queue)).isPresent()) {
                    isListedEarlier = Arrays.compareUnsigned(version.key(), foundAt) < 0;
                    length++;
                    oldest.add(version);
                    if (oldest.size() > maxClaims) oldest.removeLast();
                }
                return !isListedEarlier && budget.tryStep();
            }
        }
    }
}
