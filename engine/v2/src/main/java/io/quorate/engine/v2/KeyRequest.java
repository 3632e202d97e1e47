package io.quorate.engine.v2;

import static io.quorate.engine.v2.RequestError.INDEX_NOT_A_NUMBER;
import static io.quorate.engine.v2.RequestError.INVALID_FIELD;
import static io.quorate.engine.v2.RequestError.NO_TTL_ON_REFRESH;
import static io.quorate.engine.v2.RequestError.PREVIOUS_VALUE_EMPTY;
import static io.quorate.engine.v2.RequestError.TTL_NOT_A_NUMBER;
import static io.quorate.engine.v2.RequestError.VALUE_ON_REFRESH;

import io.quorate.engine.tree.Tree;
import io.quorate.engine.tree.TreeCommand;
import io.quorate.engine.tree.TreeCommand.Expected;
import io.quorate.engine.tree.TreePath;

import jakarta.ws.rs.NotFoundException;

import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * What a request to the keys asks for. Which error is told when several things are wrong follows
 * from the order in which etcd looks at them.
 *
 * @param key as it is in the URL, with its slash at the end
 * @param path of the key in the tree
 * @param since lowest index that is waited for, unsigned
 * @param exists whether there must be a node, or must not
 * @param expires the end of the node's life in nanoseconds since 1970; 0 for none
 * @param time of the request, likewise
 */
record KeyRequest(
        String key,
        String path,
        String value,
        boolean directory,
        boolean recursive,
        boolean quorum,
        boolean waits,
        boolean stream,
        long since,
        Optional<Boolean> exists,
        Expected expected,
        boolean refresh,
        boolean brief,
        long expires,
        long time) {
    static final String PREFIX = "/v2/keys";

    /**
     * @param time now, in nanoseconds since 1970
     * @throws KeyFailure for the first thing that is wrong
     */
    static KeyRequest of(Call call, long time) {
        Parameters of = Parameters.of(call);
        String key = key(call.head().path());
        long prevIndex = of.number("prevIndex", INDEX_NOT_A_NUMBER);
        long since = of.number("waitIndex", INDEX_NOT_A_NUMBER);
        boolean recursive = of.flag("recursive");
        of.flag("sorted");
        boolean wait = of.flag("wait");
        boolean directory = of.flag("dir");
        boolean quorum = of.flag("quorum");
        boolean stream = of.flag("stream");
        if (wait && !call.head().method().equals("GET")) {
            throw KeyFailure.request(INVALID_FIELD, "\"wait\" can only be used with GET requests");
        }
        String prevValue = of.text("prevValue");
        if (of.has("prevValue") && prevValue.isEmpty()) {
            throw KeyFailure.request(PREVIOUS_VALUE_EMPTY, "\"prevValue\" cannot be empty");
        }
        boolean brief = of.flag("noValueOnSuccess");
        boolean lives = !of.text("ttl").isEmpty();
        long ttl = lives ? of.number("ttl", TTL_NOT_A_NUMBER) : 0;
        Optional<Boolean> exists = of.truth("prevExist", "invalid value for prevExist");
        boolean refresh = of.truth("refresh", "invalid value for refresh").orElse(false);
        if (refresh && !of.text("value").isEmpty()) {
            throw KeyFailure.request(VALUE_ON_REFRESH, "A value was provided on a refresh");
        }
        if (refresh && !lives) {
            throw KeyFailure.request(NO_TTL_ON_REFRESH, "No TTL value set");
        }
        return new KeyRequest(
                key,
                TreePath.clean(Tree.KEYS + key),
                of.text("value"),
                directory,
                recursive,
                quorum,
                wait,
                stream,
                since,
                exists,
                new Expected(prevValue, prevIndex),
                refresh,
                brief,
                lives ? time + TimeUnit.SECONDS.toNanos(1) * ttl : 0,
                time);
    }

    private static String key(String raw) {
        String key = PercentCode.decodePath(raw.substring(PREFIX.length()));
        // Jersey takes what follows a semicolon for a parameter of the name before it.
        if (!key.isEmpty() && !key.startsWith("/")) throw new NotFoundException();
        if (key.length() <= TreePath.KEY_SEGMENTS_MAX) return key;
        long names = key.chars().filter(c -> c == '/').count();
        if (key.length() > TreePath.KEY_CHARS_MAX || names > TreePath.KEY_SEGMENTS_MAX) {
            throw KeyFailure.request(
                    RequestError.INVALID_FORM,
                    "a key of %d characters and %d names; no more than %d and %d are taken"
                            .formatted(
                                    key.length(),
                                    names,
                                    TreePath.KEY_CHARS_MAX,
                                    TreePath.KEY_SEGMENTS_MAX));
        }
        return key;
    }

    /** Whether the answer is a change that may be yet to come; with a quorum etcd does not wait. */
    boolean isWatch() {
        return waits && !quorum;
    }

    TreeCommand put() {
        return TreeCommand.put(path, value, directory, exists, expected, expires, refresh, time);
    }

    TreeCommand post() {
        return new TreeCommand.Create(path, value, directory, true, expires, time);
    }

    TreeCommand delete() {
        return TreeCommand.delete(path, directory, recursive, expected, time);
    }
}
