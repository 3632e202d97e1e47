package io.quorate.api.client.rpc;

import io.grpc.Status;
import io.quorate.api.http.HttpStatusException;
import io.quorate.api.http.grpc.client.NotProcessedException;

import java.util.EnumSet;
import java.util.Objects;
import java.util.Set;

/** The statuses that the client creates or recognizes. etcd's errors differ only in their text. */
public final class Statuses {
    public static final Status CLIENT_CLOSED =
            Status.CANCELLED.withDescription("the client was closed");
    public static final Status DEADLINE_EXCEEDED =
            Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");
    public static final Status INTERRUPTED = Status.CANCELLED.withDescription("interrupted");
    public static final Status LEASE_NOT_FOUND =
            Status.NOT_FOUND.withDescription("etcdserver: requested lease not found");
    public static final Status COMPACTED =
            Status.OUT_OF_RANGE.withDescription(
                    "etcdserver: mvcc: required revision has been compacted");

    public static final String NO_LEADER = "etcdserver: no leader";
    public static final String INVALID_AUTH_TOKEN = "etcdserver: invalid auth token";
    public static final String AUTH_REVISION_OLD = "etcdserver: revision of auth store is old";
    public static final String TOO_MANY_REQUESTS = "etcdserver: too many requests";

    public static final String PERMISSION_DENIED = "etcdserver: permission denied";

    /** Occurs if authentication was enabled after the client had found it disabled. */
    public static final String USER_NAME_EMPTY = "etcdserver: user name is empty";

    /** The response of a member that is out of space to a request that had no effect. */
    static final String REFUSED = "there is no connection available";

    /** The response of etcd while it has no leader, or while the leader hands over. */
    static final String PROPOSAL_DROPPED = "raft proposal dropped";

    /** A host name can also have the address of a member that is still joining. */
    static final String LEARNER = "etcdserver: rpc not supported for learner";

    private static final Set<Status.Code> REJECTIONS =
            EnumSet.of(
                    Status.Code.INVALID_ARGUMENT,
                    Status.Code.NOT_FOUND,
                    Status.Code.ALREADY_EXISTS,
                    Status.Code.PERMISSION_DENIED,
                    Status.Code.FAILED_PRECONDITION,
                    Status.Code.OUT_OF_RANGE,
                    Status.Code.UNIMPLEMENTED,
                    Status.Code.UNAUTHENTICATED);

    /** All but the first come from a member or a proxy that is stopping or has given up. */
    private static final Set<String> TEMPORARY_ERRORS =
            Set.of(
                    TOO_MANY_REQUESTS,
                    "context canceled",
                    "context deadline exceeded",
                    "etcdserver: request canceled");

    private static final Set<String> ALARMS =
            Set.of("etcdserver: mvcc: database space exceeded", "etcdserver: corrupt cluster");

    /** Begins the error for a write that was applied, but whose response cannot be sent. */
    private static final String APPLIED_PREFIX = "etcdserver: request was applied";

    private Statuses() {}

    /** Returns the description of a status, or an empty string. */
    public static String text(Status status) {
        return Objects.requireNonNullElse(status.getDescription(), "");
    }

    /**
     * Returns whether a request that failed with this status has certainly changed nothing.
     * RESOURCE_EXHAUSTED does not show that: etcd applies the write that exceeds its quota, and a
     * response can be too large after its write was applied.
     */
    public static boolean hadNoEffect(Status status) {
        String text = text(status);
        if (text.startsWith(APPLIED_PREFIX)) return false;
        return REJECTIONS.contains(status.getCode())
                || NotProcessedException.isCauseOf(status)
                || text.equals(NO_LEADER)
                || text.equals(REFUSED)
                || text.equals("election: not leader")
                || text.equals(PROPOSAL_DROPPED)
                || isApplyBacklog(status)
                || text.startsWith("trying to send message larger than max");
    }

    /**
     * Returns whether a member has finished with a request that failed with this status. Whether or
     * not it was applied, it will not be applied later.
     */
    public static boolean isSettled(Status status) {
        return hadNoEffect(status) || isAlarm(status) || text(status).equals(TOO_MANY_REQUESTS);
    }

    /**
     * Returns whether a member has refused to propose a write, because it has too many committed
     * entries left to apply. No other error of a write has this text and the code UNKNOWN, also in
     * etcd.
     */
    static boolean isApplyBacklog(Status status) {
        return status.getCode() == Status.Code.UNKNOWN && text(status).equals(TOO_MANY_REQUESTS);
    }

    /** Returns whether the cluster refuses a write because of a NOSPACE or CORRUPT alarm. */
    public static boolean isAlarm(Status status) {
        return ALARMS.contains(text(status));
    }

    /**
     * Returns whether a proxy has answered instead of a member, for example while it has no route.
     * Envoy reports that in gRPC's own format, with no message.
     */
    public static boolean isFromProxy(Status status) {
        return status.getCause() instanceof HttpStatusException
                || (status.getCode() == Status.Code.UNIMPLEMENTED && text(status).isEmpty());
    }

    /** Returns whether a request or its response has exceeded a limit on its size. */
    public static boolean isTooLarge(Status status) {
        String text = text(status);
        return text.contains("message larger than max")
                || text.equals("etcdserver: request is too large")
                || text.equals("etcdserver: too many operations in txn request");
    }

    /** Returns whether a failure can pass with time, although a member was available. */
    static boolean isTemporary(Status status) {
        return status.getCode() == Status.Code.INTERNAL
                || TEMPORARY_ERRORS.contains(text(status))
                || text(status).startsWith("stream terminated by RST_STREAM");
    }
}
