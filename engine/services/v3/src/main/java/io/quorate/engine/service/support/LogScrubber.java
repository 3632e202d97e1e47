package io.quorate.engine.service.support;

import io.quorate.api.common.JsonReader;
import io.quorate.api.common.JsonWriter;
import io.quorate.api.common.Redaction;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Removes client data and secrets from a log line. Numbers and booleans stay. Text is masked unless
 * this class lists it, so a new field or a plugin's message cannot leak.
 */
final class LogScrubber {
    /** The fields with IDs, addresses, paths, durations and versions, and with constant text. */
    private static final Set<String> SAFE_FIELDS =
            names(
                    """
                    level ts logger caller activity added-peer-id added-peer-peer-urls address
                    advertise-client-urls advertise-peer-urls alarm arch auto-compaction backoff
                    cert-file cipher-suites client-url cluster-id cluster-version current-db-size
                    current-db-size-in-use current-leader-member-id data-dir decorator dir-type
                    disputed-member-ids election-timeout etcd-version exceeded-duration
                    expected-duration feature feature-gate flag-name flag-names follower-peer from
                    from-storage-log from-storage-state grace-period heartbeat-interval hosts
                    initial-advertise-peer-urls initial-cluster initial-cluster-state java-version
                    java-vm leader leader-id listen-client-http-urls listen-client-urls
                    listen-metrics-urls listen-peer-urls local-member-id local-server-version
                    location member-dir member-id new-leader-member-id next-step
                    old-leader-member-id os part parts peer peer-id peer-ids peer-url plugin
                    plugins product product-version promoted-member-id provider publish-timeout
                    quota-name quota-size remote remote-addr remote-peer remote-peer-id
                    remote-peer-url remote-peer-urls removed-remote-peer-id request-timeout
                    response_code response_type retry-interval retry-timeout start_time
                    storage-decorator storage-log storage-state time_spent to took traffic
                    transferee-member-id variable-name version wal-dir
                    """);

    /** These fields are free text, which is safe only from code that handles no client request. */
    private static final Set<String> EXPLANATIONS = names("cause error hint name path reason");

    /** Those packages and classes, as the field {@code caller} names them. */
    private static final Set<String> CODE_WITHOUT_REQUESTS =
            names(
                    """
                    automation bootstrap capture checkpoint config etcd maintenance membership
                    network node raft snapshot storage takeover tls witness
                    server/ClusterAuthority server/ConfigLogFields server/Startup
                    """);

    /** The path of a URL can be a discovery token. */
    private static final Pattern TOKEN_PATH =
            Pattern.compile("(https?://[^/\\s\"]++|/_etcd/registry)/[^\\s\"]++");

    private static final Pattern QUOTED = Pattern.compile("(?s)\".*\"|'.*'");

    /** A frame of a stack trace, or the class of an exception without its message. */
    private static final Pattern TRACE_LINE =
            Pattern.compile(
                    "(?m)^\\t+at [\\w.$/@<>-]+\\([\\w. :]+\\)$|^(?:Caused by: )?[a-z]\\w*+(?:\\.[\\w$]++)+(?<=Exception|Error)");

    private LogScrubber() {}

    /** Splits a list, in which an underscore stands for a space within a name. */
    private static Set<String> names(String text) {
        return Stream.of(text.strip().split("\\s+"))
                .map(name -> name.replace('_', ' '))
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Returns the safe part of a line, or empty if it is not a log record in JSON format. */
    static Optional<String> scrub(String line) {
        Map<?, ?> fields;
        try {
            if (!(JsonReader.parse(line) instanceof Map<?, ?> object)) return Optional.empty();
            fields = object;
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
        if (!(fields.get("caller") instanceof String caller)) return Optional.empty();
        // Libraries and plugins have a logger name, and so has Raft. etcd's callers are Go files.
        boolean isOwn =
                caller.contains(".java:")
                        && (!fields.containsKey("logger") || "raft".equals(fields.get("logger")));
        boolean mayExplain =
                isOwn
                        && (CODE_WITHOUT_REQUESTS.contains(caller.split("/", 2)[0])
                                || CODE_WITHOUT_REQUESTS.contains(caller.split("\\.", 2)[0]));
        JsonWriter json = JsonWriter.plain().beginObject();
        fields.forEach((key, value) -> {
            String name = String.valueOf(key);
            json.name(name);
            if (name.equals("stacktrace")) {
                json.value(frames(String.valueOf(value)));
            } else if (mayExplain && EXPLANATIONS.contains(name) && value instanceof String text) {
                // The message of an unexpected exception may quote client data.
                json.value(fields.containsKey("stacktrace") ? maskQuoted(text) : maskTokens(text));
            } else {
                boolean isSafe =
                        isOwn
                                ? name.equals("msg") || SAFE_FIELDS.contains(name)
                                : Set.of("level", "ts", "logger", "caller").contains(name);
                write(json, value, isSafe, isOwn);
            }
        });
        return Optional.of(json.endObject().toString());
    }

    private static void write(
            JsonWriter json, @Nullable Object value, boolean isSafe, boolean isOwn) {
        switch (value) {
            case Boolean bool when isOwn -> json.value(bool.booleanValue());
            case Number number when isOwn && number.doubleValue() % 1 != 0 ->
                    json.value(number.doubleValue());
            case Number number when isOwn -> json.value(number.longValue());
            case String text when isSafe || text.isEmpty() -> json.value(maskTokens(text));
            case List<?> elements when isSafe -> {
                json.beginArray();
                elements.forEach(element -> write(json, element, isSafe, isOwn));
                json.endArray();
            }
            case null, default -> json.value(Redaction.MASK);
        }
    }

    private static String maskTokens(String text) {
        return TOKEN_PATH.matcher(text).replaceAll("$1/" + Redaction.MASK);
    }

    private static String maskQuoted(String text) {
        return QUOTED.matcher(maskTokens(text)).replaceAll(Redaction.MASK);
    }

    private static String frames(String trace) {
        return TRACE_LINE
                .matcher(trace)
                .results()
                .map(match -> match.group())
                .collect(Collectors.joining("\n"));
    }
}
