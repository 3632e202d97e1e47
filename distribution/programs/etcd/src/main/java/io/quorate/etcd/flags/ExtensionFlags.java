package io.quorate.etcd.flags;

import io.quorate.cli.system.DistributionConfig;
import io.quorate.cli.system.DistributionConfig.Product;
import io.quorate.engine.server.config.ServerConfig.Extensions;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Determines which HTTP extensions the flags enable, and which flag values those extensions may
 * display.
 */
public final class ExtensionFlags {
    static final ServerFlag ENABLE_CONSOLE =
            ServerFlag.of(
                    "enable-console",
                    ServerFlag.Section.CONSOLE,
                    ServerFlag.Type.BOOL,
                    "true",
                    "",
                    ServerFlag.Support.SUPPORTED,
                    "Serve the web console at /console.",
                    "Disabled in the sample configuration.");

    private static final List<String> EXTENSION_NAMES = List.of("console", "v2");

    private ExtensionFlags() {}

    public static Extensions of(ParsedFlags values, DistributionConfig distribution) {
        Map<String, Boolean> enabledByName = new HashMap<>();
        for (String name : EXTENSION_NAMES) {
            String flag = "enable-" + name;
            // An extension is required only if its flag is set explicitly, because a custom build
            // may omit an extension that is enabled by default.
            if (values.isSet(flag) || !values.bool(flag)) {
                enabledByName.put(name, values.bool(flag));
            }
        }
        Map<String, String> nonDefaultFlags = new HashMap<>();
        for (String name : values.explicitFlagNames()) {
            ServerFlag flag = ServerFlags.get(name);
            if (!flag.isDefault(values.string(name))) {
                nonDefaultFlags.put(name, redactedValue(flag, values));
            }
        }
        String productName =
                distribution.product().map(Product::name).orElse(Extensions.DEFAULT_PRODUCT_NAME);
        return new Extensions(
                enabledByName, nonDefaultFlags, ServiceFlags.parse(values), productName);
    }

    private static String redactedValue(ServerFlag flag, ParsedFlags values) {
        if (flag.type() != ServerFlag.Type.SETTINGS) {
            return flag.redactForHttp(values.string(flag.name()));
        }
        StringBuilder result = new StringBuilder();
        values.settings(flag.name())
                .forEach((plugin, settings) -> {
                    for (String key : settings.keySet()) {
                        result.append(" %s.%s=***".formatted(plugin, key));
                    }
                });
        return result.toString().strip();
    }
}
