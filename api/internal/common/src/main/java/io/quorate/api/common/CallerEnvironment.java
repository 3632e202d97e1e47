package io.quorate.api.common;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.Map;

/**
 * Restores the environment of the process that ran a start script.
 *
 * <p>{@code bin/start.sh} overrides the locale and removes variables that the JVM would read, such
 * as {@code JAVA_TOOL_OPTIONS}. A command that runs on the user's behalf ({@code etcdctl lock NAME
 * -- COMMAND}) must see the original values. The script passes each one as {@code
 * QUORATE_CALLER_<name>}: an equals sign followed by the value, or empty if it was not set.
 */
public final class CallerEnvironment {
    private static final String PREFIX = "QUORATE_CALLER_";

    private CallerEnvironment() {}

    /**
     * Undoes the start script's changes in the environment of {@code command}. Does nothing if the
     * JVM was not started by a script.
     *
     * @return {@code command}
     */
    public static ProcessBuilder restore(ProcessBuilder command) {
        Map<String, String> environment = command.environment();
        for (String key : List.copyOf(environment.keySet())) {
            if (!key.startsWith(PREFIX)) continue;
            String name = key.substring(PREFIX.length());
            String savedValue = requireNonNull(environment.remove(key));
            if (savedValue.isEmpty()) environment.remove(name);
            else environment.put(name, savedValue.substring(1));
        }
        return command;
    }
}
