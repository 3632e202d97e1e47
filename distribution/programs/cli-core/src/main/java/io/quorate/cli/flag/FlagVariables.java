package io.quorate.cli.flag;

import io.quorate.api.common.FlagSpec;

import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The environment variables that correspond to a program's flags. For example, etcdctl's {@code
 * --command-timeout} maps to {@code ETCDCTL_COMMAND_TIMEOUT}. An empty variable counts as unset.
 *
 * @param values unvalidated values for the flags that are not set on the command line, in flag
 *     order
 * @param unknownVariables variables that have the program's prefix but match no flag, with their
 *     values
 * @param conflictingVariable the alphabetically first variable whose flag is also set on the
 *     command line; unknown variables that sort after it are omitted
 */
public record FlagVariables<F extends FlagSpec>(
        Map<F, String> values,
        Map<String, String> unknownVariables,
        Optional<String> conflictingVariable) {
    /** The message that etcd and its tools log for a conflict. */
    public static final String CONFLICT_MESSAGE =
            "conflicting environment variable is shadowed by corresponding command-line flag"
                    + " (either unset environment variable or disable flag))";

    /**
     * Matches environment variables to flags.
     *
     * @param prefix the variable prefix, such as {@code ETCDCTL}
     * @param isSetOnCommandLine tests whether a flag is set on the command line
     * @param otherVariables variables that match no flag but are read elsewhere
     */
    public static <F extends FlagSpec> FlagVariables<F> of(
            Map<String, String> environment,
            String prefix,
            Collection<F> flags,
            Predicate<F> isSetOnCommandLine,
            Set<String> otherVariables) {
        Map<F, String> values = new LinkedHashMap<>();
        Set<String> knownVariables = new HashSet<>(otherVariables);
        Set<String> shadowedVariables = new HashSet<>();
        for (F flag : flags) {
            String variable = variableName(prefix, flag.name());
            String value = environment.getOrDefault(variable, "");
            if (isSetOnCommandLine.test(flag)) shadowedVariables.add(variable);
            else if (!value.isEmpty() && knownVariables.add(variable)) values.put(flag, value);
        }
        Map<String, String> unknownVariables = new TreeMap<>();
        for (Map.Entry<String, String> entry : new TreeMap<>(environment).entrySet()) {
            String variable = entry.getKey();
            if (knownVariables.contains(variable)) continue;
            if (shadowedVariables.contains(variable)) {
                return new FlagVariables<>(values, unknownVariables, Optional.of(variable));
            }
            if (variable.startsWith(prefix + "_")) unknownVariables.put(variable, entry.getValue());
        }
        return new FlagVariables<>(values, unknownVariables, Optional.empty());
    }

    /** Returns the name of a flag's environment variable. */
    public static String variableName(String prefix, String flag) {
        return prefix + "_" + flag.toUpperCase(Locale.ROOT).replace('-', '_');
    }
}
