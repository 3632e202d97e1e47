package io.quorate.engine.state.model;

/**
 * The errors of etcd's v3 API, each with its gRPC status code. Clients recognize them by their
 * exact message.
 */
public enum EtcdError {
    KEY_NOT_PROVIDED(3, "etcdserver: key is not provided"),
    KEY_NOT_FOUND(3, "etcdserver: key not found"),
    VALUE_PROVIDED(3, "etcdserver: value is provided"),
    LEASE_PROVIDED(3, "etcdserver: lease is provided"),
    TOO_MANY_OPS(3, "etcdserver: too many operations in txn request"),
    DUPLICATE_KEY(3, "etcdserver: duplicate key given in txn request"),
    INVALID_CLIENT_API_VERSION(3, "etcdserver: invalid client api version"),
    INVALID_SORT_OPTION(3, "etcdserver: invalid sort option"),
    COMPACTED(11, "etcdserver: mvcc: required revision has been compacted"),
    FUTURE_REVISION(11, "etcdserver: mvcc: required revision is a future revision"),
    NO_SPACE(8, "etcdserver: mvcc: database space exceeded"),
    LEASE_NOT_FOUND(5, "etcdserver: requested lease not found"),
    LEASE_EXISTS(9, "etcdserver: lease already exists"),
    LEASE_TTL_TOO_LARGE(11, "etcdserver: too large lease TTL"),
    REQUEST_TOO_LARGE(3, "etcdserver: request is too large"),
    CANCELED(1, "etcdserver: request canceled"),
    WATCH_CANCELED(1, "etcdserver: watch canceled"),
    TOO_MANY_REQUESTS(2, "etcdserver: too many requests"),
    /** A share of the memory budget is exhausted. Nothing was proposed. */
    OVERLOADED(8, "etcdserver: too many requests"),
    NO_LEADER(14, "etcdserver: no leader"),
    NOT_LEADER(9, "etcdserver: not leader"),
    LEADER_CHANGED(14, "etcdserver: leader changed"),
    NOT_CAPABLE(9, "etcdserver: not capable"),
    STOPPED(14, "etcdserver: server stopped"),
    TIMEOUT(14, "etcdserver: request timed out"),
    TIMEOUT_LEADER_FAILURE(
            14, "etcdserver: request timed out, possibly due to previous leader failure"),
    TIMEOUT_CONNECTION_LOST(14, "etcdserver: request timed out, possibly due to connection lost"),
    TIMEOUT_WAIT_APPLIED(
            14, "etcdserver: request timed out, waiting for the applied index took too long"),
    UNHEALTHY_CLUSTER(14, "etcdserver: unhealthy cluster"),
    CORRUPT_CLUSTER(15, "etcdserver: corrupt cluster"),
    MEMBER_EXISTS(9, "etcdserver: member ID already exist"),
    PEER_URL_EXISTS(9, "etcdserver: Peer URLs already exists"),
    MEMBER_NOT_FOUND(5, "etcdserver: member not found"),
    WRONG_DOWNGRADE_VERSION(3, "etcdserver: wrong downgrade target version format"),
    INVALID_DOWNGRADE_TARGET(3, "etcdserver: invalid downgrade target version"),
    DOWNGRADE_IN_PROCESS(9, "etcdserver: cluster has a downgrade job in progress"),
    NO_CLUSTER_VERSION(9, "etcdserver: cluster version not found during downgrade"),
    UNKNOWN_METHOD(2, "etcdserver: unknown method"),
    MEMBER_NOT_LEARNER(9, "etcdserver: can only promote a learner member"),
    LEARNER_NOT_READY(
            9, "etcdserver: can only promote a learner member which is in sync with leader"),
    TOO_MANY_LEARNERS(9, "etcdserver: too many learner members in cluster"),
    /**
     * Sent as UNKNOWN, as etcd does, although etcd declares a different status code for this error.
     */
    NOT_ENOUGH_STARTED(2, "etcdserver: re-configuration failed due to not enough started members"),
    NOT_SUPPORTED_FOR_LEARNER(9, "etcdserver: rpc not supported for learner"),
    BAD_MEMBER_URLS(3, "etcdserver: given member URLs are invalid"),
    BAD_LEADER_TRANSFEREE(9, "etcdserver: bad leader transferee"),
    TIMEOUT_LEADER_TRANSFER(2, "etcdserver: request timed out, leader transfer took too long"),
    ROOT_USER_NOT_EXIST(9, "etcdserver: root user does not exist"),
    ROOT_ROLE_NOT_EXIST(9, "etcdserver: root user does not have root role"),
    USER_EXISTS(9, "etcdserver: user name already exists"),
    USER_EMPTY(3, "etcdserver: user name is empty"),
    USER_NOT_FOUND(9, "etcdserver: user name not found"),
    ROLE_EXISTS(9, "etcdserver: role name already exists"),
    ROLE_NOT_FOUND(9, "etcdserver: role name not found"),
    ROLE_EMPTY(3, "etcdserver: role name is empty"),
    AUTH_FAILED(3, "etcdserver: authentication failed, invalid user ID or password"),
    PERMISSION_NOT_GIVEN(3, "etcdserver: permission not given"),
    PERMISSION_DENIED(7, "etcdserver: permission denied"),
    ROLE_NOT_GRANTED(9, "etcdserver: role is not granted to the user"),
    PERMISSION_NOT_GRANTED(9, "etcdserver: permission is not granted to the role"),
    AUTH_NOT_ENABLED(9, "etcdserver: authentication is not enabled"),
    INVALID_AUTH_TOKEN(16, "etcdserver: invalid auth token"),
    INVALID_AUTH_MANAGEMENT(3, "etcdserver: invalid auth management"),
    AUTH_OLD_REVISION(3, "etcdserver: revision of auth store is old"),
    /** etcd maps this error to no status code, so it is sent as UNKNOWN. */
    NO_PASSWORD_USER(2, "auth: authentication failed, password was given for no password user"),
    /**
     * The member cannot sign tokens, because it has only the public key. Sent as UNKNOWN, like
     * {@link #NO_PASSWORD_USER}.
     */
    VERIFY_ONLY(2, "auth: token signing attempted with verify-only key"),
    /**
     * The password is longer than bcrypt's input limit. Sent as UNKNOWN, like {@link
     * #NO_PASSWORD_USER}.
     */
    PASSWORD_TOO_LONG(2, "bcrypt: password length exceeds 72 bytes"),
    /** Not an etcd error: an authentication plugin threw an exception or timed out. */
    AUTH_PLUGIN_FAILED(14, "etcdserver: authentication plugin failed; see the log of the member"),
    /** Not an etcd error: some member could not apply the entries of an external user. */
    EXTERNAL_USERS_UNSUPPORTED(
            9,
            "etcdserver: external users need cluster protocol version 3; upgrade all members, and do not use --transport=rafthttp"),
    STREAM_SORT(12, "RangeStream does not support custom sort orders"),
    STREAM_FILTERS(12, "RangeStream does not support revision filters"),
    /** Not an etcd error: a user or role name that does not fit a bbolt key. */
    NAME_TOO_LONG(3, "etcdserver: user or role name exceeds 32768 bytes; use a shorter name"),
    /** Not an etcd error: a user or role record that a storage plugin may not be able to store. */
    TOO_MANY_GRANTS(3, "etcdserver: grants of one user or role exceed 8 MiB; revoke some first"),
    /** Not an etcd error: a v2 path that exceeds the limit on its length or depth. */
    PATH_TOO_LONG(3, "etcdserver: v2 path exceeds 8192 characters or 1000 segments; shorten it"),
    /** Not an etcd error: a transaction that would block all writes for too long. */
    TXN_SCANS_TOO_MUCH(
            3, "etcdserver: txn scans too much data; split it, or use fewer or narrower ranges"),
    /** Not an etcd error: a string that UTF-8 cannot represent. */
    UNPAIRED_SURROGATE(3, "etcdserver: string contains an unpaired surrogate; send valid Unicode"),
    /** Not an etcd error: an admission plugin has rejected a write. */
    ADMISSION_DENIED(3, "etcdserver: admission denied"),
    /** Not an etcd error: an admission plugin has not decided. Nothing was proposed. */
    ADMISSION_FAILED(9, "etcdserver: admission failed"),
    /** Not an etcd error: the member has run out of space. A write may still be applied. */
    OUT_OF_SPACE(14, "etcdserver: member is out of disk space or memory; use another endpoint"),
    /**
     * The member is out of space, and the request had no effect. etcd's Go client retries a write
     * on another endpoint only after this message ({@code isSafeRetryMutableRPC} in {@code
     * client/v3/retry.go}), which it otherwise gets from gRPC.
     */
    REFUSED(14, "there is no connection available"),
    /** Not an etcd error: an ID that Raft reserves for itself. */
    RESERVED_MEMBER_ID(3, "etcdserver: member ID is reserved; retry to get another ID"),
    /** Not an etcd error: a cluster version that is not of the form MAJOR.MINOR.PATCH. */
    MALFORMED_VERSION(3, "etcdserver: version must have the form MAJOR.MINOR.PATCH");

    private final int grpcCode;
    private final String message;

    EtcdError(int grpcCode, String message) {
        this.grpcCode = grpcCode;
        this.message = message;
    }

    /** Returns the numeric gRPC status code. */
    public int grpcCode() {
        return grpcCode;
    }

    /** Returns the error message, which clients match literally. */
    public String message() {
        return message;
    }

    /** Returns a new exception for this error. */
    public EtcdException exception() {
        return new EtcdException(this, message);
    }

    /** Returns a new exception with details. Use it only for errors that etcd does not have. */
    public EtcdException exception(String details) {
        return new EtcdException(this, message + ": " + details);
    }
}
