package io.quorate.engine.service.host.call;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.common.PluginFailureException;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.spi.service.StoreException;

import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Converts between failures, gRPC statuses and HTTP statuses. */
public final class Statuses {
    /** The status of a request for which there is no memory. It has etcd's message for overload. */
    public static final Status OVERLOADED =
            Status.RESOURCE_EXHAUSTED.withDescription(EtcdError.TOO_MANY_REQUESTS.message());

    static final Status CALL_ENDED = Status.CANCELLED.withDescription("the call has ended");

    /** etcd reports these as invalid arguments. */
    private static final Set<String> CREDENTIAL_ERRORS =
            Set.of(EtcdError.USER_EMPTY.message(), EtcdError.AUTH_OLD_REVISION.message());

    /** Matches the message of {@link #tooLarge}, which is all that passes through a plugin. */
    private static final Pattern TOO_LARGE = Pattern.compile("the (\\w+) is too large \\(");

    private Statuses() {}

    /** Returns the status for a message that exceeds a limit. */
    public static Status tooLarge(String what, long bytes, long maxBytes) {
        return Status.RESOURCE_EXHAUSTED.withDescription(
                "%s is too large (%d bytes; the limit is %d)".formatted(what, bytes, maxBytes));
    }

    /** Returns the status for a failure. That of an unexpected one has no details. */
    public static Status of(Throwable failure) {
        return switch (failure) {
            case StoreException e ->
                    Status.Code.valueOf(e.code().name()).toStatus().withDescription(e.getMessage());
            case EtcdException e ->
                    normalize(
                            Status.fromCodeValue(e.error().grpcCode())
                                    .withDescription(e.getMessage()));
            case StatusRuntimeException e -> normalize(e.getStatus());
            case PluginFailureException e ->
                    (switch (e.reason()) {
                                case FAILED -> Status.INTERNAL;
                                case TIMED_OUT -> Status.DEADLINE_EXCEEDED;
                                case OVERLOADED -> Status.RESOURCE_EXHAUSTED;
                            })
                            .withDescription(e.getMessage());
            default -> Status.INTERNAL.withDescription("internal error");
        };
    }

    private static Status normalize(Status status) {
        String description = status.getDescription();
        return description != null && CREDENTIAL_ERRORS.contains(description)
                ? Status.UNAUTHENTICATED.withDescription(description)
                : status;
    }

    /** Returns the exception that a plugin receives for a status of the v3 API. */
    static StoreException toException(Status status) {
        StoreException.Code code =
                switch (normalize(status).getCode()) {
                    case CANCELLED -> StoreException.Code.CANCELLED;
                    case INVALID_ARGUMENT -> StoreException.Code.INVALID_ARGUMENT;
                    case NOT_FOUND -> StoreException.Code.NOT_FOUND;
                    case PERMISSION_DENIED -> StoreException.Code.PERMISSION_DENIED;
                    case RESOURCE_EXHAUSTED -> StoreException.Code.RESOURCE_EXHAUSTED;
                    case FAILED_PRECONDITION -> StoreException.Code.FAILED_PRECONDITION;
                    case OUT_OF_RANGE -> StoreException.Code.OUT_OF_RANGE;
                    case UNAVAILABLE, DEADLINE_EXCEEDED -> StoreException.Code.UNAVAILABLE;
                    case UNAUTHENTICATED -> StoreException.Code.UNAUTHENTICATED;
                    default -> StoreException.Code.INTERNAL;
                };
        return new StoreException(code, message(status));
    }

    /** Returns the description of a status, or its code if it has none. */
    public static String message(Status status) {
        return Objects.requireNonNullElse(status.getDescription(), status.getCode().name());
    }

    /** Returns the HTTP status of a failure, as {@code google.rpc.Code} documents it. */
    public static int toHttp(Status status) {
        return switch (status.getCode()) {
            case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> 400;
            case UNAUTHENTICATED -> 401;
            case PERMISSION_DENIED -> 403;
            case NOT_FOUND -> 404;
            case RESOURCE_EXHAUSTED -> resourceExhaustedToHttp(message(status));
            case CANCELLED -> 499;
            case UNAVAILABLE -> 503;
            case DEADLINE_EXCEEDED -> 504;
            default -> 500;
        };
    }

    /** gRPC uses this code for size limits too, but status 429 would ask the client to retry. */
    private static int resourceExhaustedToHttp(String message) {
        Matcher tooLarge = TOO_LARGE.matcher(message);
        if (!tooLarge.lookingAt()) return 429;
        return tooLarge.group(1).equals("request") ? 413 : 400;
    }
}
