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
 * What a request to the keys asks for. Which error is told when several things are wrong follows
 * from the order in which etcd looks at them.
 *
 * @param key as it is in the URL, with its slash at the end
 * @param path of the key in the tree
 * @param waitIndex lowest index that is waited for, unsigned
 * @param prevExist whether there must be a node, or must not
 * @param expiresNanos the end of the node's life in nanoseconds since 1970; 0 for none
 * @param nowNanos of the request, likewise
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

    /**
     * @param nowNanos now, in nanoseconds since 1970
     * @throws KeyException for the first thing that is wrong
     */
    public static KeyRequest of(V2Call call, long nowNanos) {
        FormParameters parameters = FormParameters.of(call);
        String key = key(call.head().path());
        long prevIndex = parameters.unsignedLong("prevIndex", INDEX_NOT_A_NUMBER);
        long waitIndex = parameters.unsignedLong("waitIndex", INDEX_NOT_A_NUMBER);
        boolean recursive = parameters.flag("recursive");
        parameters.flag("sorted");
        boolean wait = parameters.flag("wait");
        boolean directory = parameters.flag("dir");
        boolean quorum = parameters.flag("quorum");
        boolean stream = parameters.flag("stream");
        if (wait && !call.head().method().equals("GET")) {
            throw KeyException.request(
                    INVALID_FIELD, "\"wait\" can only be used with GET requests");
        }
        String prevValue = parameters.text("prevValue");
        if (parameters.has("prevValue") && prevValue.isEmpty()) {
            throw KeyException.request(PREVIOUS_VALUE_EMPTY, "\"prevValue\" cannot be empty");
        }
        boolean noValueOnSuccess = parameters.flag("noValueOnSuccess");
        boolean hasTtl = !parameters.text("ttl").isEmpty();
        long ttl = hasTtl ? parameters.unsignedLong("ttl", TTL_NOT_A_NUMBER) : 0;
        Optional<Boolean> prevExist =
                parameters.optionalBoolean("prevExist", "invalid value for prevExist");
        boolean refresh =
                parameters.optionalBoolean("refresh", "invalid value for refresh").orElse(false);
        if (refresh && !parameters.text("value").isEmpty()) {
            throw KeyException.request(VALUE_ON_REFRESH, "A value was provided on a refresh");
        }
        if (refresh && !hasTtl) {
            throw KeyException.request(NO_TTL_ON_REFRESH, "No TTL value set");
        }
        return new KeyRequest(
                key,
                V2Path.clean(V2Store.KEYS_ROOT + key),
                parameters.text("value"),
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

    private static String key(String raw) {
        String key = PercentEncoding.decodePath(raw.substring(PREFIX.length()));
        // Jersey takes what follows a semicolon for a parameter of the name before it.
        if (!key.isEmpty() && !key.startsWith("/")) throw new NotFoundException();
        if (key.length() <= V2Path.MAX_KEY_SEGMENTS) return key;
        long segments = key.chars().filter(c -> c == '/').count();
        if (key.length() > V2Path.MAX_KEY_CHARS || segments > V2Path.MAX_KEY_SEGMENTS) {
            throw KeyException.request(
                    RequestError.INVALID_FORM,
                    "a key of %d characters and %d names; no more than %d and %d are taken"
                            .formatted(
                                    key.length(),
                                    segments,
                                    V2Path.MAX_KEY_CHARS,
                                    V2Path.MAX_KEY_SEGMENTS));
        }
        return key;
    }

    /** Whether the answer is a change that may be yet to come; with a quorum etcd does not wait. */
    public boolean isWatch() {
        return isWait && !quorum;
    }

    public V2Command put() {
        return V2Command.put(
                path, value, directory, prevExist, expected, expiresNanos, refresh, nowNanos);
    }

    public V2Command post() {
        return new V2Command.Create(path, value, directory, true, expiresNanos, nowNanos);
    }

    public V2Command delete() {
        return V2Command.delete(path, directory, recursive, expected, nowNanos);
    }
}
