package io.quorate.server.config;

import static io.quorate.engine.settings.ObservabilitySettings.ENABLE_LOG_ROTATION;
import static io.quorate.engine.settings.ObservabilitySettings.LOG_FORMAT;
import static io.quorate.engine.settings.ObservabilitySettings.LOG_LEVEL;
import static io.quorate.engine.settings.ObservabilitySettings.LOG_OUTPUTS;

import io.quorate.api.common.LogFields;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.Setting;

import java.util.List;

/** Writes to the logging backend of the application that embeds a member. */
final class ApplicationLog implements ConfigLog {
    private static final System.Logger LOG = LogFields.logger("io.quorate.server");

    @Override
    public void configure(Configuration values) {
        for (Setting<?> flag : List.of(LOG_LEVEL, LOG_FORMAT, LOG_OUTPUTS, ENABLE_LOG_ROTATION)) {
            if (!values.isSet(flag)) continue;
            warn(
                    "flag has no effect in an application; configure the logger io.quorate",
                    "flag-name",
                    flag.name());
        }
    }

    @Override
    public void info(String message, Object... fields) {
        LOG.log(System.Logger.Level.INFO, message, LogFields.of(fields));
    }

    @Override
    public void warn(String message, Object... fields) {
        LOG.log(System.Logger.Level.WARNING, message, LogFields.of(fields));
    }
}
