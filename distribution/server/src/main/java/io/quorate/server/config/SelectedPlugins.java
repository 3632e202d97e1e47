package io.quorate.server.config;

import static io.quorate.engine.settings.BackupSettings.BACKUP_URL;
import static io.quorate.engine.settings.PluginSettings.ADMISSION_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.AUTHENTICATION_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.SERVICE_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.STORAGE_DECORATOR;
import static io.quorate.engine.settings.PluginSettings.STORAGE_LOG;
import static io.quorate.engine.settings.PluginSettings.STORAGE_STATE;
import static io.quorate.engine.settings.PluginSettings.TRANSPORT;
import static io.quorate.engine.settings.PolicySettings.AUDIT_PLUGIN;
import static io.quorate.engine.settings.WitnessSettings.WITNESS_URL;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.config.DiscoverySelection;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.PluginOptions;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingType;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Relates plugin settings to the plugins that a configuration selects. */
public final class SelectedPlugins {
    /** Matches a separator and {@code plugin.key=}, but not a comparison with {@code ==}. */
    private static final Pattern FURTHER_SETTING =
            Pattern.compile("[,;\\s](?<setting>(?<plugin>[\\w-]+)\\.[\\w.-]+)=(?!=)");

    private SelectedPlugins() {}

    /**
     * Rejects a list of plugin settings in one flag or variable. Values may contain commas, so the
     * rest of the list would become part of the first value.
     *
     * @throws ConfigException if a value contains a setting of a selected plugin
     */
    public static void rejectJoinedSettings(Configuration values) {
        for (Setting<?> flag : values.explicitSettings()) {
            if (flag.type() != SettingType.SETTINGS) continue;
            for (var settings : ((PluginOptions) values.get(flag)).byPlugin().values()) {
                for (String value : settings.values()) rejectJoinedSettings(flag, value, values);
            }
        }
    }

    private static void rejectJoinedSettings(Setting<?> flag, String value, Configuration values) {
        Matcher matcher = FURTHER_SETTING.matcher(value);
        while (matcher.find()) {
            if (contains(matcher.group("plugin"), flag.name(), values)) {
                throw new ConfigException(
                        "%s takes one setting, but %s follows another; repeat the flag (under systemd, in DAEMON_ARGS), or use a configuration file"
                                .formatted(flag, matcher.group("setting")));
            }
        }
    }

    /** Returns whether a plugin is selected for the kind that a settings flag configures. */
    static boolean contains(String plugin, String flag, Configuration values) {
        return switch (flag) {
            case "storage-setting" ->
                    plugin.equals(values.get(STORAGE_LOG))
                            || plugin.equals(values.get(STORAGE_STATE))
                            || plugin.equals(values.get(STORAGE_DECORATOR));
            case "authentication-setting" -> values.get(AUTHENTICATION_PLUGIN).contains(plugin);
            case "transport-setting" -> plugin.equals(values.get(TRANSPORT));
            case "audit-setting" -> plugin.equals(values.get(AUDIT_PLUGIN));
            case "service-setting" -> values.get(SERVICE_PLUGIN).contains(plugin);
            case "admission-setting" -> values.get(ADMISSION_PLUGIN).contains(plugin);
            case "backup-setting" -> values.get(BACKUP_URL).startsWith(plugin + ":");
            case "witness-setting" -> values.get(WITNESS_URL).startsWith(plugin + ":");
            case "discovery-setting" -> plugin.equals(DiscoverySelection.of(values).plugin());
            default -> true;
        };
    }
}
