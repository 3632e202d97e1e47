package io.quorate.setup;

import static io.quorate.server.config.EnvironmentVariables.variableName;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.TextFiles;
import io.quorate.engine.settings.Setting;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The lines of a file with variables, in a syntax that both systemd and a shell read. Not
 * thread-safe.
 */
final class EnvironmentFile {
    private static final int MAX_BYTES = 1 << 20;
    private static final Pattern ASSIGNMENT =
            Pattern.compile("\\s*(\\w+)\\s*=\\s*([\"']?)(.*?)\\2\\s*");
    private static final Pattern PLAIN = Pattern.compile("[\\w./:,=@+-]*");

    private final List<String> lines;

    private EnvironmentFile(String text) {
        lines = new ArrayList<>(text.lines().toList());
    }

    /** Reads a file, which is empty if it does not exist. */
    static EnvironmentFile read(Path file) throws IOException {
        return new EnvironmentFile(Files.exists(file) ? TextFiles.read(file, MAX_BYTES) : "");
    }

    /** Returns the variables that have a value. The last assignment of each counts. */
    Map<String, String> variables() {
        Map<String, String> variables = new LinkedHashMap<>();
        for (String line : lines) {
            Matcher assignment = ASSIGNMENT.matcher(line);
            if (assignment.matches()) variables.put(assignment.group(1), assignment.group(3));
        }
        variables.values().removeIf(String::isEmpty);
        return variables;
    }

    Optional<String> get(String name) {
        return Optional.ofNullable(variables().get(name));
    }

    Optional<String> get(Setting<?> setting) {
        return get(variableName(setting));
    }

    void set(Setting<?> setting, Object value) {
        set(variableName(setting), value);
    }

    /** Replaces the assignments of a variable with one at the end. */
    void set(String name, Object value) {
        String line = name + "=" + quote(value.toString());
        lines.removeIf(each -> {
            Matcher assignment = ASSIGNMENT.matcher(each);
            return assignment.matches() && assignment.group(1).equals(name);
        });
        lines.add(line);
    }

    void setIfAbsent(String name, Object value) {
        if (get(name).isEmpty()) set(name, value);
    }

    void addComment(String text) {
        lines.addAll(List.of("", "# " + text));
    }

    /** Returns a value as one word. */
    static String quote(String value) {
        if (value.chars().anyMatch(c -> c == '\'' || Character.isISOControl(c))) {
            throw new ConfigException(
                    "\"%s\" has a quote or a control character; choose another name"
                            .formatted(value));
        }
        return PLAIN.matcher(value).matches() ? value : "'" + value + "'";
    }

    /** Replaces a file durably. Only its owner can read it, because it may hold passwords. */
    void write(Path file) throws IOException {
        DurableFiles.write(file, (String.join("\n", lines) + "\n").getBytes(UTF_8));
    }
}
