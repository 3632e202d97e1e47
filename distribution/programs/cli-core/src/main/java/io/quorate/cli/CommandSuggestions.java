package io.quorate.cli;

import io.quorate.spi.plugin.ClosestMatch;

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
            if (ClosestMatch.editDistance(lowerCaseInput, name) <= MAX_DISTANCE
                    || name.startsWith(lowerCaseInput)) {
                suggestions.add(command.name());
            }
        }
        return suggestions;
    }
}
