package io.quorate.etcdutl;

import io.quorate.cli.Action;
import io.quorate.cli.Invocation;
import io.quorate.cli.ValidatingAction;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.flag.UsageException;

import java.util.List;
import java.util.stream.Collectors;

/**
 * Wraps an action with a check for required flags or an exact argument count.
 *
 * @param flags the flags that must be set
 * @param argumentCount the required number of positional arguments, or -1 for any
 */
record RequiredArguments(List<String> flags, int argumentCount, Action action)
        implements ValidatingAction {
    static RequiredArguments flags(Action action, String... flags) {
        return new RequiredArguments(List.of(flags), -1, action);
    }

    static RequiredArguments exactCount(int count, Action action) {
        return new RequiredArguments(List.of(), count, action);
    }

    @Override
    public void validate(FlagValues values) throws UsageException {
        int count = values.arguments().size();
        if (argumentCount >= 0 && count != argumentCount) {
            throw new UsageException("accepts " + argumentCount + " arg(s), received " + count);
        }
        String missingFlags =
                flags.stream()
                        .filter(flag -> !values.isSet(flag))
                        .sorted()
                        .map(flag -> "\"" + flag + "\"")
                        .collect(Collectors.joining(", "));
        if (!missingFlags.isEmpty()) {
            throw new UsageException("required flag(s) " + missingFlags + " not set");
        }
    }

    @Override
    public void run(Invocation invocation) {
        action.run(invocation);
    }
}
