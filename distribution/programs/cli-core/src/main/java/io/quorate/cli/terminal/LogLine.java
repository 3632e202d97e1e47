package io.quorate.cli.terminal;

import io.quorate.api.common.JsonWriter;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;

/** A line of the tools' log on standard error: JSON as zap writes it (CT-14). */
public final class LogLine {
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSS'Z'").withZone(ZoneOffset.UTC);

    private final JsonWriter json = JsonWriter.plain().beginObject();

    /** A line with a level ({@code info}, {@code warn}, {@code fatal}) and a message. */
    public LogLine(String level, Instant time, String logger, String caller, String message) {
        with("level", level).with("ts", TIME.format(time));
        if (!logger.isEmpty()) with("logger", logger);
        with("caller", caller).with("msg", message);
    }

    /** The same line with one more text. */
    public LogLine with(String name, String value) {
        json.name(name).value(value);
        return this;
    }

    /** The same line with one more number. */
    public LogLine with(String name, long value) {
        json.name(name).value(value);
        return this;
    }

    /** The same line with one more list of texts. */
    public LogLine with(String name, List<String> values) {
        json.name(name).beginArray();
        values.forEach(json::value);
        json.endArray();
        return this;
    }

    /** The whole line, without its end. */
    @Override
    public String toString() {
        return json + "}";
    }
}
