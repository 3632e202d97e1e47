package io.quorate.engine.server.plugin;

import static io.quorate.engine.settings.PluginSettings.ADMISSION_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.ADMISSION_SETTING;
import static io.quorate.engine.settings.PluginSettings.AUTHENTICATION_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.AUTHENTICATION_SETTING;
import static io.quorate.engine.settings.PluginSettings.SERVICE_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.SERVICE_SETTING;
import static io.quorate.engine.settings.PluginSettings.STORAGE_LOG;
import static io.quorate.engine.settings.PluginSettings.STORAGE_SETTING;
import static io.quorate.engine.settings.PluginSettings.STORAGE_STATE;
import static io.quorate.engine.settings.PluginSettings.TRANSPORT;
import static io.quorate.engine.settings.PluginSettings.TRANSPORT_SETTING;
import static io.quorate.engine.settings.PolicySettings.AUDIT_PLUGIN;
import static io.quorate.engine.settings.PolicySettings.AUDIT_SETTING;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.config.DiscoverySelection;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.PluginOptions;
import io.quorate.engine.settings.Setting;
import io.quorate.spi.plugin.Plugin;
import io.quorate.spi.storage.StorageProvider.Part;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Checks the settings of plugins against their declarations, without opening the plugins. */
public final class PluginSettingsCheck {
    private final PluginRegistry plugins;
    private final List<String> unchecked = new ArrayList<>();

    private PluginSettingsCheck(PluginRegistry plugins) {
        this.plugins = plugins;
    }

    /**
     * Checks the plugins that a member's configuration selects. Backup and witness stores are left
     * to the caller, because they can be opened without being accessed.
     *
     * @param isNewMember whether discovery will run
     * @return a sentence about each selected plugin that does not declare its settings
     * @throws ConfigException if a plugin is not installed, or rejects its settings
     */
    public static List<String> run(
            ServerConfig config, PluginRegistry plugins, boolean isNewMember) {
        var check = new PluginSettingsCheck(plugins);
        for (Part part : Part.values()) {
            String name = backend(config.settings(), part);
            var provider = plugins.findStoragePlugin(name, part).provider();
            check.check(
                    new DeclaredSettings("storage", provider, Optional.of(part)),
                    config.get(STORAGE_SETTING).of(name));
        }
        check.checkAll(
                config, TRANSPORT_SETTING, List.of(config.get(TRANSPORT)), plugins::transport);
        check.checkAll(
                config,
                AUTHENTICATION_SETTING,
                config.get(AUTHENTICATION_PLUGIN),
                plugins::authentication);
        check.checkAll(config, ADMISSION_SETTING, config.get(ADMISSION_PLUGIN), plugins::admission);
        check.checkAll(config, SERVICE_SETTING, config.get(SERVICE_PLUGIN), plugins::servicePlugin);
        if (!config.get(AUDIT_PLUGIN).isEmpty()) {
            check.checkAll(
                    config, AUDIT_SETTING, List.of(config.get(AUDIT_PLUGIN)), plugins::audit);
        }
        if (isNewMember) {
            DiscoverySelection discovery = config.discovery();
            check.check(
                    new DeclaredSettings(
                            "discovery", plugins.discovery(discovery.plugin()), Optional.empty()),
                    discovery.settings());
        }
        return check.unchecked;
    }

    /** Finds each plugin first, because that reports one that is not installed. */
    private void checkAll(
            ServerConfig config,
            Setting<PluginOptions> flag,
            List<String> names,
            Function<String, Plugin> finder) {
        for (String name : names) {
            for (DeclaredSettings declared :
                    plugins.declaredSettings(flag, finder.apply(name).name())) {
                check(declared, config.get(flag).of(name));
            }
        }
    }

    private void check(DeclaredSettings declared, Map<String, String> values) {
        if (!declared.check(values)) unchecked.add(notChecked(declared));
    }

    /**
     * Checks the keys and values of a distribution's default settings. The operator may add others,
     * and may select a plugin that the defaults do not.
     *
     * @return a sentence about each plugin that has defaults, but does not declare its settings
     * @throws ConfigException if a plugin rejects one
     */
    public static List<String> runOnDefaults(Configuration defaults, PluginRegistry plugins) {
        List<String> unchecked = new ArrayList<>();
        for (Setting<PluginOptions> flag : plugins.settingsFlags()) {
            for (var values : defaults.get(flag).byPlugin().entrySet()) {
                List<DeclaredSettings> readers = plugins.declaredSettings(flag, values.getKey());
                List<DeclaredSettings> selected =
                        readers.stream().filter(each -> isSelected(each, defaults)).toList();
                for (DeclaredSettings declared : selected.isEmpty() ? readers : selected) {
                    if (!declared.checkEach(values.getValue())) unchecked.add(notChecked(declared));
                }
            }
        }
        return unchecked;
    }

    private static boolean isSelected(DeclaredSettings declared, Configuration values) {
        return declared.part()
                .filter(part -> backend(values, part).equals(declared.plugin().name()))
                .isPresent();
    }

    private static String backend(Configuration values, Part part) {
        return values.get(part == Part.LOG ? STORAGE_LOG : STORAGE_STATE);
    }

    private static String notChecked(DeclaredSettings declared) {
        return "Not checked: the plugin \"%s\" (%s) does not declare its settings."
                .formatted(declared.plugin().name(), declared.kind());
    }
}
