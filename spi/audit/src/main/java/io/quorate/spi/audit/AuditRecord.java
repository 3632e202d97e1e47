package io.quorate.spi.audit;

import io.quorate.spi.plugin.Stable;

import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.StringJoiner;

/**
 * A call that a client has made. There is never a value, a password or a token in it.
 *
 * @param time when the call ended
 * @param user on whose behalf it was made; empty for nobody, which all are while auth is off
 * @param certificate common name in the client's certificate; empty for none
 * @param remote address and port that the client called from; empty for a socket of the file system
 * @param method such as {@code /etcdserverpb.KV/Put} for a call by gRPC or JSON, or {@code PUT
 *     /v2/keys} for one of the v2 API
 * @param targets what it was about, at most 32
 * @param omittedTargets how many more there were
 * @param revision of the store, as the answer tells it; 0 where it tells none
 * @param code {@code OK}, or why it failed, by gRPC's name; the HTTP status for the v2 API
 * @param error the text of the failure; empty for none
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
     * Something that a call is about.
     *
     * @param kind {@code key}, {@code user}, {@code role}, {@code lease}, {@code member} or {@code
     *     alarm}
     * @param name of it; keys as Go quotes texts, without the quotes, and cut behind 256 bytes
     * @param rangeEnd the first key behind a range of keys, likewise; empty for a single key
     */
    @Stable(since = "1.0")
    public record Target(String kind, String name, String rangeEnd) {
        /** One thing, no range. */
        public Target(String kind, String name) {
            this(kind, name, "");
        }
    }

    /**
     * The line that the audit log has for it, without its end. Fields that are empty are absent.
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
        if (omittedTargets > 0) json.add("\"further_targets\":" + omittedTargets);
        if (revision != 0) json.add("\"revision\":" + revision);
        writeIfNotEmpty(json, "code", code);
        writeIfNotEmpty(json, "error", error);
        return json.toString();
    }

    private static void writeIfNotEmpty(StringJoiner json, String name, String value) {
        if (!value.isEmpty()) json.add("\"" + name + "\":" + quote(value));
    }

    /** Returns a JSON string (RFC 8259, section 7). The SPIs depend on no JSON library. */
    private static String quote(String value) {
        StringBuilder quoted = new StringBuilder(value.length() + 2).append('"');
        for (char c : value.toCharArray()) {
            int escape = "\"\\\b\f\n\r\t".indexOf(c);
            if (escape >= 0) quoted.append('\\').append("\"\\bfnrt".charAt(escape));
            else if (c < ' ') quoted.append("\\u").append(HexFormat.of().toHexDigits(c));
            else quoted.append(c);
        }
        return quoted.append('"').toString();
    }
}
