package io.quorate.cli.flag;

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
 * What the environment says to the flags of a program: {@code --command-timeout} of etcdctl is
 * {@code ETCDCTL_COMMAND_TIMEOUT}, and an empty variable counts as none.
 *
 * @param values what variables say to the flags that the command line left alone, in the order of
 *     the flags; not checked
 * @param unknown variables with the program's prefix that belong to no flag, with their values
 * @param conflict the variable of a flag that the command line gives too, the first by name; the
 *     unknown ones behind it are not listed
 */
public record FlagVariables<F extends FlagSpec>(
        Map<F, String> values, Map<String, String> unknown, Optional<String> conflict) {
    /** What etcd and its tools say to a conflict. */
    public static final String CONFLICT_MESSAGE =
            "conflicting environment variable is shadowed by corresponding command-line flag"
                    + " (either unset environment variable or disable flag))";

    /**
     * Sorts the variables out.
     *
     * @param prefix of the program's variables, such as {@code ETCDCTL}
     * @param isSetOnCommandLine whether the command line gives a flag
     * @param otherVariables variables that belong to no flag and are read elsewhere
     */
    public static <F extends FlagSpec> FlagVariables<F> of(
            Map<String, String> environment,
            String prefix,
            Collection<F> flags,
            Predicate<F> isSetOnCommandLine,
            Set<String> otherVariables) {
        Map<F, String> values = new LinkedHashMap<>();
        Set<String> known = new HashSet<>(otherVariables);
        Set<String> shadowed = new HashSet<>();
        for (F flag : flags) {
            String variable = variableName(prefix, flag.name());
            String value = environment.getOrDefault(variable, "");
            if (isSetOnCommandLine.test(flag)) shadowed.add(variable);
            else if (!value.isEmpty() && known.add(variable)) values.put(flag, value);
        }
        Map<String, String> unknown = new TreeMap<>();
        for (Map.Entry<String, String> entry : new TreeMap<>(environment).entrySet()) {
            String variable = entry.getKey();
            if (known.contains(variable)) continue;
            if (shadowed.contains(variable)) {
                return new FlagVariables<>(values, unknown, Optional.of(variable));
            }
            if (variable.startsWith(prefix + "_")) unknown.put(variable, entry.getValue());
        }
        return new FlagVariables<>(values, unknown, Optional.empty());
    }

    /** The name of a flag's variable. */
    public static String variableName(String prefix, String flag) {
        return prefix + "_" + flag.toUpperCase(Locale.ROOT).replace('-', '_');
    }
}
