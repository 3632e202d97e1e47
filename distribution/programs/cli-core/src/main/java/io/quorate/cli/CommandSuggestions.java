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
    static List<String> suggest(String input, List<Command> commands) {
        String lowerCaseInput = input.toLowerCase(Locale.ROOT);
        List<String> suggestions = new ArrayList<>();
        for (Command command : commands) {
            String name = command.name().toLowerCase(Locale.ROOT);
            if (editDistance(lowerCaseInput, name) <= MAX_DISTANCE
                    || name.startsWith(lowerCaseInput)) {
                suggestions.add(command.name());
            }
        }
        return suggestions;
    }

    /** Returns the Levenshtein distance. */
    static int editDistance(String from, String to) {
        int[] previousRow = new int[to.length() + 1];
        for (int j = 0; j <= to.length(); j++) previousRow[j] = j;
        for (int i = 1; i <= from.length(); i++) {
            int[] currentRow = new int[to.length() + 1];
            currentRow[0] = i;
            for (int j = 1; j <= to.length(); j++) {
                currentRow[j] =
                        from.charAt(i - 1) == to.charAt(j - 1)
                                ? previousRow[j - 1]
                                : 1
                                        + Math.min(
                                                previousRow[j - 1],
                                                Math.min(previousRow[j], currentRow[j - 1]));
            }
            previousRow = currentRow;
        }
        return previousRow[to.length()];
    }
}
