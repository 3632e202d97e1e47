package io.quorate.engine.service.v2.protocol;

import static io.quorate.engine.service.v2.protocol.RequestError.INDEX_NOT_A_NUMBER;
import static io.quorate.engine.service.v2.protocol.RequestError.INVALID_FIELD;
import static io.quorate.engine.service.v2.protocol.RequestError.NO_TTL_ON_REFRESH;
import static io.quorate.engine.service.v2.protocol.RequestError.PREVIOUS_VALUE_EMPTY;
import static io.quorate.engine.service.v2.protocol.RequestError.TTL_NOT_A_NUMBER;
import static io.quorate.engine.service.v2.protocol.RequestError.VALUE_ON_REFRESH;

import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2Command.Precondition;
import io.quorate.engine.v2store.V2Path;
import io.quorate.engine.v2store.V2Store;

import jakarta.ws.rs.NotFoundException;

import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * A parsed {@code /v2/keys} request. Parameters are validated in etcd's order, so that both report
 * the same error when there are several.
 *
 * @param key the key as in the URL, including any trailing slash
 * @param path the path of the key in the v2 store
 * @param waitIndex the lowest index to watch from, unsigned
 * @param prevExist whether the node must or must not exist; empty for either
 * @param expiresNanos the expiry time in nanoseconds since the epoch; 0 for no TTL
 * @param nowNanos the time of the request in nanoseconds since the epoch
 */
public record KeyRequest(
        String key,
        String path,
        String value,
        boolean directory,
        boolean recursive,
        boolean quorum,
        boolean isWait,
        boolean stream,
        long waitIndex,
        Optional<Boolean> prevExist,
        Precondition expected,
        boolean refresh,
        boolean noValueOnSuccess,
        long expiresNanos,
        long nowNanos) {
    public static final String PREFIX = "/v2/keys";

    /** Parses a request with the time and the limits of a member. */
    public static KeyRequest of(V2RequestContext requestContext, V2Backend backend) {
        return of(requestContext, backend.epochNanos(), backend.maxRequestBytes());
    }

    /**
     * Parses a request.
     *
     * @param nowNanos the current time in nanoseconds since the epoch
     * @param maxRequestBytes the maximum size of a proposal
     * @throws KeyException for the first invalid parameter
     */
    static KeyRequest of(V2RequestContext requestContext, long nowNanos, int maxRequestBytes) {
        FormParameters parameters = FormParameters.of(requestContext, maxRequestBytes);
        String key = key(requestContext.head().path());
        long prevIndex = parameters.unsignedLong("prevIndex", INDEX_NOT_A_NUMBER);
        long waitIndex = parameters.unsignedLong("waitIndex", INDEX_NOT_A_NUMBER);
        boolean recursive = parameters.booleanOrFalse("recursive");
        parameters.booleanOrFalse("sorted");
        boolean wait = parameters.booleanOrFalse("wait");
        boolean directory = parameters.booleanOrFalse("dir");
        boolean quorum = parameters.booleanOrFalse("quorum");
        boolean stream = parameters.booleanOrFalse("stream");
        if (wait && !requestContext.head().method().equals("GET")) {
            throw KeyException.ofRequestError(
                    INVALID_FIELD, "\"wait\" can only be used with GET requests");
        }
        String prevValue = parameters.stringOrEmpty("prevValue");
        if (parameters.contains("prevValue") && prevValue.isEmpty()) {
            throw KeyException.ofRequestError(
                    PREVIOUS_VALUE_EMPTY, "\"prevValue\" cannot be empty");
        }
        boolean noValueOnSuccess = parameters.booleanOrFalse("noValueOnSuccess");
        boolean hasTtl = !parameters.stringOrEmpty("ttl").isEmpty();
        long ttl = hasTtl ? parameters.unsignedLong("ttl", TTL_NOT_A_NUMBER) : 0;
        Optional<Boolean> prevExist =
                parameters.optionalBoolean("prevExist", "invalid value for prevExist");
        boolean refresh =
                parameters.optionalBoolean("refresh", "invalid value for refresh").orElse(false);
        if (refresh && !parameters.stringOrEmpty("value").isEmpty()) {
            throw KeyException.ofRequestError(
                    VALUE_ON_REFRESH, "A value was provided on a refresh");
        }
        if (refresh && !hasTtl) {
            throw KeyException.ofRequestError(NO_TTL_ON_REFRESH, "No TTL value set");
        }
        return new KeyRequest(
                key,
                V2Path.clean(V2Store.KEYS_ROOT + key),
                parameters.stringOrEmpty("value"),
                directory,
                recursive,
                quorum,
                wait,
                stream,
                waitIndex,
                prevExist,
                new Precondition(prevValue, prevIndex),
                refresh,
                noValueOnSuccess,
                hasTtl ? nowNanos + TimeUnit.SECONDS.toNanos(1) * ttl : 0,
                nowNanos);
    }

    private static String key(String encodedPath) {
        String key = PercentEncoding.decodePath(encodedPath.substring(PREFIX.length()));
        // Jersey treats anything after a semicolon as a matrix parameter, so /v2/keys;a is routed
        // here.
        if (!key.isEmpty() && !key.startsWith("/")) throw new NotFoundException();
        if (key.length() <= V2Path.MAX_KEY_SEGMENTS) return key;
        long segmentCount = key.chars().filter(c -> c == '/').count();
        if (key.length() > V2Path.MAX_KEY_CHARS || segmentCount > V2Path.MAX_KEY_SEGMENTS) {
            throw KeyException.ofRequestError(
                    RequestError.INVALID_FORM,
                    "key has %d characters and %d path segments; the limits are %d and %d"
                            .formatted(
                                    key.length(),
                                    segmentCount,
                                    V2Path.MAX_KEY_CHARS,
                                    V2Path.MAX_KEY_SEGMENTS));
        }
        return key;
    }

    /** Returns whether the request is a watch. etcd ignores {@code wait} for quorum reads. */
    public boolean isWatch() {
        return isWait && !quorum;
    }

    public V2Command toPutCommand() {
        return V2Command.put(
                path, value, directory, prevExist, expected, expiresNanos, refresh, nowNanos);
    }

    public V2Command toPostCommand() {
        return new V2Command.Create(path, value, directory, true, expiresNanos, nowNanos);
    }

    public V2Command toDeleteCommand() {
        return V2Command.delete(path, directory, recursive, expected, nowNanos);
    }
}
