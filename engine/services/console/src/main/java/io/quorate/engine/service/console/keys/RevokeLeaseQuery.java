package io.quorate.engine.service.console.keys;

import io.quorate.engine.node.Kv;
import io.quorate.engine.node.Leases;
import io.quorate.engine.service.console.query.ConsoleException;
import io.quorate.engine.service.console.query.QueryArguments;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.policy.AuditTargets;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.mvcc.KeyScan;

import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Revokes a lease if its keys still have the count and checksum that {@link LeaseKeysQuery} gave.
 * No command revokes on a condition, so a key can be attached between the check and the commit. The
 * response reports such keys.
 */
public record RevokeLeaseQuery(Leases leases, Kv kv) implements QueryHandler {
    private static final int MAX_NAMES = 20;

    /**
     * The keys that were deleted although they were attached after the check.
     *
     * @param names the first of them that the user may read
     */
    record LateKeys(int count, List<byte[]> names) {}

    @Override
    public LateKeys execute(QueryContext context) {
        QueryArguments arguments = context.arguments();
        long id = arguments.leaseId("id").orElse(0);
        RequestContext request = context.request();
        request.awaitReadIndex();
        Caller caller = request.authenticate();
        context.budget().tryStep();
        long checkedRevision = kv.revision();
        if (leases.reader().get(id).isEmpty()) throw EtcdError.LEASE_NOT_FOUND.exception();
        List<byte[]> shown = leases.reader().keys(id);
        if (!context.user().canSeeLease(shown)) throw EtcdError.PERMISSION_DENIED.exception();
        if (shown.size() != arguments.number("count")
                || LeaseKeysQuery.checksum(shown) != arguments.number("checksum")) {
            throw new ConsoleException(
                    409,
                    "The keys of this lease have changed, so it was not revoked. Check them, and confirm again.");
        }
        context.budget().close();
        long revision = request.propose(new Command.LeaseRevoke(id), caller).revision();
        Set<byte[]> late =
                kv.reader().scan(scan -> lateKeys(scan, id, shown, checkedRevision, revision));
        return new LateKeys(
                late.size(),
                late.stream().filter(context.user()::canRead).limit(MAX_NAMES).toList());
    }

    /**
     * Returns the keys that were attached between a check and a revocation. All of them have been
     * deleted.
     *
     * @param shown the sorted keys of the lease at {@code checkedRevision} or later
     * @param revision the revision after the revocation
     */
    static Set<byte[]> lateKeys(
            KeyScan scan, long id, List<byte[]> shown, long checkedRevision, long revision) {
        Set<byte[]> late = new TreeSet<>(Arrays::compareUnsigned);
        for (KeyScan.Version put : scan.puts(checkedRevision + 1, revision)) {
            if (put.lease() != id) {
                late.remove(put.key());
            } else if (Collections.binarySearch(shown, put.key(), Arrays::compareUnsigned) < 0) {
                late.add(put.key());
            }
        }
        return late;
    }

    @Override
    public boolean isWrite() {
        return true;
    }

    @Override
    public void addAuditTargets(QueryArguments arguments, AuditTargets targets) {
        try {
            arguments.leaseId("id").ifPresent(targets::addLease);
        } catch (ConsoleException malformed) {
            // The audit record has this error.
        }
    }
}
