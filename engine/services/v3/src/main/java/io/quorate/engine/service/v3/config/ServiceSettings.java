package io.quorate.engine.service.v3.config;

import io.quorate.engine.node.settings.Configuration;
import io.quorate.engine.node.settings.Setting;

import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.function.Function;

/**
 * Settings of the v3 services. Immutable.
 *
 * @param values the member's settings
 * @param certificateUser maps a verified client certificate to a user name, if it identifies one
 */
public record ServiceSettings(
        Configuration values, Function<X509Certificate, Optional<String>> certificateUser) {
    /** etcd's defaults, without certificate authentication. */
    public static final ServiceSettings DEFAULT =
            new ServiceSettings(Configuration.DEFAULT, _ -> Optional.empty());

    /** Returns the value of a setting. */
    public <T> T get(Setting<T> setting) {
        return values.get(setting);
    }

    /** Returns a copy in which a setting is set; see {@link Configuration#with}. */
    public ServiceSettings with(Setting<?> setting, Object value) {
        return new ServiceSettings(values.with(setting, value), certificateUser);
    }
}
