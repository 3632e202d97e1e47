package io.quorate.etcd.flags;

import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.server.config.ServicePluginConfig;
import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Flags for service plugins. etcd has no equivalents. */
final class ServiceFlags {
    /** The flags, in the order of the help text. */
    static final List<ServerFlag> ALL =
            List.of(
                    ServerFlag.of(
                            "service-plugin",
                            Section.STORAGE,
                            Type.LIST,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Names of the service plugins to serve.",
                            "Requires --listen-extension-urls."),
                    ServerFlag.of(
                            "service-setting",
                            Section.STORAGE,
                            Type.SETTINGS,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Setting of a service plugin, for example registry.prefix=/services/. Can be repeated.",
                            "In the configuration file, use a map from plugin name to a map of settings."),
                    ServerFlag.of(
                            "service-timeout",
                            Section.STORAGE,
                            Type.DURATION,
                            "15s",
                            "",
                            Support.SUPPORTED,
                            "Time after which a request fails if a service plugin has not returned or responded.",
                            "Stalled clients are disconnected after twice this time, and idle ones after four times."),
                    ServerFlag.of(
                            "listen-extension-urls",
                            Section.STORAGE,
                            Type.URLS,
                            "",
                            "",
                            Support.SUPPORTED,
                            "URLs on which to serve the gRPC services and REST resources of service plugins.",
                            "They use the TLS settings and the authentication of the client URLs. The scheme must be http or https."));

    private ServiceFlags() {}

    static ServicePluginConfig parse(ParsedFlags values) {
        Map<String, Map<String, String>> settings = values.settings("service-setting");
        Map<String, Map<String, String>> plugins = new HashMap<>();
        for (String name : values.list("service-plugin")) {
            plugins.put(name, settings.getOrDefault(name, Map.of()));
        }
        for (String name : settings.keySet()) {
            if (!plugins.containsKey(name)) {
                throw new ConfigException(
                        "--service-setting refers to the plugin \"%s\", which --service-plugin does not list"
                                .formatted(name));
            }
        }
        try {
            String urls = values.string("listen-extension-urls");
            return new ServicePluginConfig(
                    urls.isEmpty() ? List.of() : MemberUrl.parseList(urls),
                    plugins,
                    values.duration("service-timeout"));
        } catch (InvalidValueException e) {
            throw new ConfigException("--listen-extension-urls: " + e.getMessage(), e);
        }
    }
}
