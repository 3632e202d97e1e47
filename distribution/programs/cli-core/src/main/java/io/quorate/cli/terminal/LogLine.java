package io.quorate.cli.terminal;

import io.quorate.api.common.JsonWriter;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;

/** Builds one log line of a command-line tool in the JSON format of Go's zap logger. */
public final class LogLine {
    private static final DateTimeFormatter TIMESTAMP_FORMAT =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSS'Z'").withZone(ZoneOffset.UTC);

    private final JsonWriter json = JsonWriter.plain().beginObject();

    /** Starts a line with a level ({@code info}, {@code warn} or {@code fatal}) and a message. */
    public LogLine(String level, Instant time, String logger, String caller, String message) {
        with("level", level).with("ts", TIMESTAMP_FORMAT.format(time));
        if (!logger.isEmpty()) with("logger", logger);
        with("caller", caller).with("msg", message);
    }

    /** Adds a string field. */
    public LogLine with(String name, String value) {
        json.name(name).value(value);
        return this;
    }

    /** Adds a numeric field. */
    public LogLine with(String name, long value) {
        json.name(name).value(value);
        return this;
    }

    /** Adds a string array field. */
    public LogLine with(String name, List<String> values) {
        json.name(name).beginArray();
        values.forEach(json::value);
        json.endArray();
        return this;
    }

    /** Returns the JSON object, without a line terminator. */
    @Override
    public String toString() {
        return json + "}";
    }
}
