package io.quorate.launcher;

import io.quorate.engine.server.ServerConfig.FrontEnds;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Which front ends the flags ask for, and what those may show of the flags. */
final class FrontEndChoice {
    static final Flag CONSOLE =
            Flag.of(
                    "enable-console",
                    Flag.Section.CONSOLE,
                    Flag.Type.BOOL,
                    "true",
                    "",
                    Flag.Support.WORKS,
                    "Serves the console for browsers, at /console.",
                    "Off in the sample configuration.");

    private static final List<String> NAMES = List.of("console", "v2");

    private FrontEndChoice() {}

    static FrontEnds of(Values values) {
        Map<String, Boolean> switches = new HashMap<>();
        for (String name : NAMES) {
            String flag = "enable-" + name;
            // To be on by default is not to be asked for: a build may be without it.
            if (values.isSet(flag) || !values.bool(flag)) switches.put(name, values.bool(flag));
        }
        Map<String, String> changed = new HashMap<>();
        for (String name : values.names()) {
            Flag flag = Flags.get(name);
            if (!flag.isDefault(values.text(name))) changed.put(name, shown(flag, values));
        }
        return new FrontEnds(switches, changed);
    }

    private static String shown(Flag flag, Values values) {
        if (flag.type() != Flag.Type.SETTINGS) return flag.served(values.text(flag.name()));
        StringBuilder all = new StringBuilder();
        values.settings(flag.name())
                .forEach((plugin, settings) -> {
                    for (String key : settings.keySet()) {
                        all.append(" %s.%s=***".formatted(plugin, key));
                    }
                });
        return all.toString().strip();
    }
}
