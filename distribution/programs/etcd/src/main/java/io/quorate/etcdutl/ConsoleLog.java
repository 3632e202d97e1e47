package io.quorate.etcdutl;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.Latin1Strings;
import io.quorate.cli.terminal.Terminal;

import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * Logs progress to standard error in the console format of etcd's tool: time, level, caller,
 * message and fields, separated by tabs.
 *
 * @param caller the component shown as the caller
 */
record ConsoleLog(Terminal terminal, Clock clock, String caller)
        implements BiConsumer<String, Map<String, Object>> {
    private static final DateTimeFormatter TIME_FORMAT =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ssXXX");

    @Override
    public void accept(String message, Map<String, Object> fields) {
        Instant now = clock.instant().truncatedTo(ChronoUnit.SECONDS);
        String formattedFields =
                fields.entrySet().stream()
                        .map(field ->
                                "\"" + field.getKey() + "\": " + formatValue(field.getValue()))
                        .collect(Collectors.joining(", ", "{", "}"));
        terminal.printlnErr(
                TIME_FORMAT.format(now.atZone(ZoneId.systemDefault()))
                        + "\tinfo\t"
                        + caller
                        + "\t"
                        + message
                        + "\t"
                        + formattedFields);
    }

    private static String formatValue(Object value) {
        return switch (value) {
            case Number number -> number.toString();
            case List<?> list ->
                    list.stream()
                            .map(ConsoleLog::formatValue)
                            .collect(Collectors.joining(", ", "[", "]"));
            default -> GoFormat.quote(Latin1Strings.encodeUtf8(value.toString()));
        };
    }
}
