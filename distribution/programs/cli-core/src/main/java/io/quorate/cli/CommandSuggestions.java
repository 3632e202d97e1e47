package io.quorate.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Suggests commands for a mistyped name. */
final class CommandSuggestions {
    private static final int MAX_DISTANCE = 2;

    private CommandSuggestions() {}

    /**
     * Returns the names that start with the input or are within edit distance 2 of it, in
     * declaration order.
     */
    static List<String> of(String input, List<Command> commands) {
        String normalized = input.toLowerCase(Locale.ROOT);
        List<String> suggestions = new ArrayList<>();
        for (Command command : commands) {
            String name = command.name().toLowerCase(Locale.ROOT);
            if (distance(normalized, name) <= MAX_DISTANCE || name.startsWith(normalized)) {
                suggestions.add(command.name());
            }
        }
        return suggestions;
    }

    /** Returns the Levenshtein distance. */
    static int distance(String from, String to) {
        int[] previous = new int[to.length() + 1];
        for (int j = 0; j <= to.length(); j++) previous[j] = j;
        for (int i = 1; i <= from.length(); i++) {
            int[] current = new int[to.length() + 1];
            current[0] = i;
            for (int j = 1; j <= to.length(); j++) {
                current[j] =
                        from.charAt(i - 1) == to.charAt(j - 1)
                                ? previous[j - 1]
                                : 1
                                        + Math.min(
                                                previous[j - 1],
                                                Math.min(previous[j], current[j - 1]));
            }
            previous = current;
        }
        return previous[to.length()];
    }
}
