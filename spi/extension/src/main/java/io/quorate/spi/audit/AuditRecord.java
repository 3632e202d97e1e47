package io.quorate.spi.audit;

import io.quorate.spi.plugin.Stable;

import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.StringJoiner;

/**
 * A completed client request. Never contains values, passwords or tokens. Immutable.
 *
 * @param time when the request completed
 * @param user the authenticated user; empty for an anonymous request, and always empty while
 *     authentication is disabled
 * @param certificate the common name of the client certificate; empty if there is none
 * @param remote the client's address and port; empty for a Unix domain socket
 * @param method the full gRPC method name, such as {@code /etcdserverpb.KV/Put}, for gRPC and JSON
 *     gateway requests; the HTTP method and path, such as {@code PUT /v2/keys}, for the v2 API
 * @param targets the resources that the request refers to, at most 32
 * @param omittedTargets the number of targets omitted because of that limit
 * @param revision the store revision in the response; 0 if the response has none
 * @param code the name of the gRPC status code, such as {@code OK}; the HTTP status for the v2 API
 * @param error the error message; empty on success
 */
@Stable(since = "1.0")
public record AuditRecord(
        Instant time,
        String user,
        String certificate,
        String remote,
        String method,
        List<Target> targets,
        int omittedTargets,
        long revision,
        String code,
        String error) {
    public AuditRecord {
        targets = List.copyOf(targets);
    }

    /**
     * A resource that a request refers to.
     *
     * @param kind {@code key}, {@code user}, {@code role}, {@code lease}, {@code member} or {@code
     *     alarm}
     * @param name the name of the resource. Keys are truncated to 256 bytes and escaped like Go's
     *     {@code %q}, without the surrounding quotes
     * @param rangeEnd the exclusive end of a key range, in the same format; empty for a single key
     */
    @Stable(since = "1.0")
    public record Target(String kind, String name, String rangeEnd) {
        /** Creates a target that is not a key range. */
        public Target(String kind, String name) {
            this(kind, name, "");
        }
    }

    /**
     * Returns this record as a line of the audit log, without the line terminator. Empty fields are
     * omitted.
     */
    public String toJson() {
        StringJoiner json = new StringJoiner(",", "{", "}");
        writeIfNotEmpty(json, "time", time.toString());
        writeIfNotEmpty(json, "user", user);
        writeIfNotEmpty(json, "certificate", certificate);
        writeIfNotEmpty(json, "remote", remote);
        writeIfNotEmpty(json, "method", method);
        if (!targets.isEmpty()) {
            StringJoiner array = new StringJoiner(",", "\"targets\":[", "]");
            for (Target target : targets) {
                StringJoiner object = new StringJoiner(",", "{", "}");
                object.add(quote(target.kind) + ":" + quote(target.name));
                writeIfNotEmpty(object, "range_end", target.rangeEnd);
                array.add(object.toString());
            }
            json.add(array.toString());
        }
        if (omittedTargets > 0) json.add("\"omitted_targets\":" + omittedTargets);
        if (revision != 0) json.add("\"revision\":" + revision);
        writeIfNotEmpty(json, "code", code);
        writeIfNotEmpty(json, "error", error);
        return json.toString();
    }

    private static void writeIfNotEmpty(StringJoiner json, String name, String value) {
        if (!value.isEmpty()) json.add("\"" + name + "\":" + quote(value));
    }

    /**
     * Quotes and escapes a value as a JSON string (RFC 8259, section 7). This is implemented here
     * so that the SPIs need no JSON library.
     */
    private static String quote(String value) {
        StringBuilder quoted = new StringBuilder(value.length() + 2).append('"');
        for (char c : value.toCharArray()) {
            int escapeIndex = "\"\\\b\f\n\r\t".indexOf(c);
            if (escapeIndex >= 0) quoted.append('\\').append("\"\\bfnrt".charAt(escapeIndex));
            else if (c < ' ') quoted.append("\\u").append(HexFormat.of().toHexDigits(c));
            else quoted.append(c);
        }
        return quoted.append('"').toString();
    }
}
