package io.quorate.engine.raft;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A data-driven test file of commands and their expected output:
 *
 * <pre>
 * # a comment
 * command argument key=value key=(value, value)
 * further input
 * ----
 * expected output, up to an empty line
 * </pre>
 *
 * Output that contains empty lines is enclosed in double separators. This is the format of
 * etcd-io/raft's test data, so those files can be replayed too.
 */
public final class Transcript {
    private static final String SEPARATOR = "----";

    /**
     * One command.
     *
     * @param line the line number of the command, starting at 1
     * @param name the command name
     * @param arguments the values by key; a positional argument has no values
     * @param input the lines between the command and the separator
     * @param expected the expected output, each line ending in a newline
     * @param expectedStart the zero-based index of the first expected line in the file
     * @param expectedEnd the index after the last expected line
     */
    public record Command(
            int line,
            String name,
            Map<String, List<String>> arguments,
            String input,
            String expected,
            int expectedStart,
            int expectedEnd) {
        /** Returns the positional arguments. */
        List<String> positional() {
            return arguments.entrySet().stream()
                    .filter(argument -> argument.getValue().isEmpty())
                    .map(Map.Entry::getKey)
                    .toList();
        }

        public List<String> values(String key) {
            return arguments.getOrDefault(key, List.of());
        }

        /** Returns the single value of an argument, or the default if it is absent. */
        String value(String key, String defaultValue) {
            var values = values(key);
            if (values.size() > 1) throw new IllegalArgumentException(key + " takes one value");
            return values.isEmpty() ? defaultValue : values.getFirst();
        }

        public boolean flag(String key) {
            return Boolean.parseBoolean(value(key, "false"));
        }
    }

    private final List<String> lines;
    private final List<Command> commands = new ArrayList<>();

    Transcript(String text) {
        lines = text.lines().toList();
        int position = 0;
        while (position < lines.size()) {
            var line = lines.get(position).strip();
            position =
                    line.isEmpty() || line.startsWith("#") ? position + 1 : readCommand(position);
        }
    }

    List<Command> commands() {
        return commands;
    }

    /**
     * Parses the command that starts at a line index, and returns the index after its expected
     * output.
     */
    private int readCommand(int start) {
        int position = start;
        var commandLine = lines.get(position++).strip();
        var input = new StringBuilder();
        while (position < lines.size() && !lines.get(position).equals(SEPARATOR)) {
            input.append(lines.get(position++)).append('\n');
        }
        position++;
        boolean doubleSeparator = position < lines.size() && lines.get(position).equals(SEPARATOR);
        if (doubleSeparator) position++;
        int expectedStart = position;
        while (position < lines.size() && !endsOutput(position, doubleSeparator)) position++;
        var expected = new StringBuilder();
        lines.subList(expectedStart, position).forEach(line -> expected.append(line).append('\n'));
        int spaceIndex = commandLine.indexOf(' ');
        var name = spaceIndex < 0 ? commandLine : commandLine.substring(0, spaceIndex);
        var arguments = spaceIndex < 0 ? "" : commandLine.substring(spaceIndex + 1);
        commands.add(
                new Command(
                        start + 1,
                        name,
                        arguments(arguments),
                        input.toString(),
                        expected.toString(),
                        expectedStart,
                        position));
        return doubleSeparator ? position + 2 : position;
    }

    private boolean endsOutput(int position, boolean doubleSeparator) {
        if (!doubleSeparator) return lines.get(position).isEmpty();
        return lines.get(position).equals(SEPARATOR)
                && position + 1 < lines.size()
                && lines.get(position + 1).equals(SEPARATOR);
    }

    private static Map<String, List<String>> arguments(String argumentText) {
        var arguments = new LinkedHashMap<String, List<String>>();
        int position = 0;
        while (position < argumentText.length()) {
            if (argumentText.charAt(position) == ' ') {
                position++;
                continue;
            }
            int end = position;
            int depth = 0;
            while (end < argumentText.length() && (depth > 0 || argumentText.charAt(end) != ' ')) {
                if (argumentText.charAt(end) == '(') depth++;
                if (argumentText.charAt(end) == ')') depth--;
                end++;
            }
            var argument = argumentText.substring(position, end);
            int equalsIndex = argument.indexOf('=');
            if (equalsIndex < 0) {
                arguments.put(argument, List.of());
            } else {
                arguments.put(
                        argument.substring(0, equalsIndex),
                        parseValues(argument.substring(equalsIndex + 1)));
            }
            position = end;
        }
        return arguments;
    }

    private static List<String> parseValues(String text) {
        if (!text.startsWith("(")) return List.of(text);
        var listText = text.substring(1, text.length() - 1).strip();
        if (listText.isEmpty()) return List.of();
        return List.of(listText.split("[ ,]+"));
    }

    /**
     * Returns the file's text with the expected outputs replaced by the given ones, in command
     * order.
     */
    String withOutputs(List<String> outputs) {
        var text = new StringBuilder();
        int position = 0;
        for (int i = 0; i < commands.size(); i++) {
            var command = commands.get(i);
            while (position < command.expectedStart()) {
                text.append(lines.get(position++)).append('\n');
            }
            text.append(outputs.get(i));
            position = command.expectedEnd();
        }
        while (position < lines.size()) text.append(lines.get(position++)).append('\n');
        return text.toString();
    }
}
