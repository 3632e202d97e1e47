package io.quorate.server.config;

import io.quorate.engine.settings.Configuration;

/** Receives the messages about a configuration. Fields are alternating names and values. */
public interface ConfigLog {
    /**
     * Applies the logging flags.
     *
     * @throws io.quorate.api.common.ConfigException if they are invalid
     */
    void configure(Configuration values);

    /** Logs at the info level. */
    void info(String message, Object... fields);

    /** Logs at the warning level. */
    void warn(String message, Object... fields);
}
