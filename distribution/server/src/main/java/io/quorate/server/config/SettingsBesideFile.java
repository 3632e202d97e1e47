package io.quorate.server.config;

import static io.quorate.engine.settings.MemberSettings.DATA_DIR;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.MemberSettings.WAL_DIR;

import io.quorate.api.common.ConfigException;
import io.quorate.cli.system.DistributionConfig;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.PluginOptions;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.Setting.Trait;
import io.quorate.engine.settings.SettingType;
import io.quorate.spi.storage.StorageException;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The flags, or the variables, that are set beside a configuration file. As in etcd, the file
 * replaces them, but it cannot drop a {@linkplain Setting#isCritical critical} setting.
 *
 * @param label returns the name of the flag or variable of a setting
 */
record SettingsBesideFile(
        Configuration beside,
        Function<Setting<?>, String> label,
        DistributionConfig distribution,
        ConfigLog log) {

    /** Returns whether a setting can matter beside a file. The name selects a directory. */
    static boolean isRelevant(Setting<?> setting) {
        return setting.isCritical() || setting.equals(NAME);
    }

    /**
     * Returns the values of the file, with those of these settings that apply beside it.
     *
     * @param onIgnored receives the other settings
     * @throws ConfigException if data would be left behind
     */
    Configuration reconcile(Configuration file, Consumer<IgnoredSetting> onIgnored) {
        for (Setting<?> flag : beside.explicitSettings()) {
            if (flag.equals(DATA_DIR) || flag.equals(WAL_DIR)) continue;
            for (var request : requests(flag, file).entrySet()) {
                String text = request.getKey();
                boolean isInFile = request.getValue();
                if (!isInFile
                        && flag.has(Trait.APPLIES_BESIDE_FILE)
                        && asksForSomething(flag, text)) {
                    file = file.with(flag, text);
                    log.info(
                            "applying a setting beside the configuration file",
                            "name",
                            label.apply(flag));
                } else {
                    onIgnored.accept(new IgnoredSetting(flag, text, refusal(flag, isInFile)));
                }
            }
        }
        try {
            return reconcileWalDir(reconcileDataDir(file));
        } catch (StorageException | InvalidPathException e) {
            throw new ConfigException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Returns each value of a flag, and whether the file has a value in its place. */
    private Map<String, Boolean> requests(Setting<?> flag, Configuration file) {
        if (flag.type() != SettingType.SETTINGS) return Map.of(beside.text(flag), file.isSet(flag));
        Map<String, String> inFile = ((PluginOptions) file.get(flag)).byName();
        Map<String, Boolean> requests = new TreeMap<>();
        ((PluginOptions) beside.get(flag))
                .byName()
                .forEach((name, value) ->
                        requests.put(name + "=" + value, inFile.containsKey(name)));
        return requests;
    }

    private static boolean asksForSomething(Setting<?> flag, String text) {
        return flag.has(Trait.NEVER_EMPTY) || !flag.isDefault(text);
    }

    private String refusal(Setting<?> flag, boolean isInFile) {
        return label.apply(flag)
                + (isInFile
                        ? " would be ignored, because the configuration file has another value; change the file, or remove this setting"
                        : " would be ignored, because the configuration file replaces flags and variables; move the setting into the file");
    }

    private Configuration reconcileDataDir(Configuration file) {
        if (!beside.hasValue(DATA_DIR) && !beside.hasValue(NAME)) return file;
        return choose(
                DATA_DIR,
                file,
                RecordedPlugins.layout(distribution, file).dataDir(),
                RecordedPlugins.layout(distribution, beside).dataDir(),
                directory -> !MemberLayout.of(directory).isEmpty());
    }

    private Configuration reconcileWalDir(Configuration file) {
        Optional<Path> other = beside.get(WAL_DIR);
        if (other.isEmpty()) return file;
        MemberLayout own = RecordedPlugins.layout(distribution, file);
        if (new MemberLayout(own.dataDir(), other).logDir().equals(own.logDir())) return file;
        Path current = own.isEtcdFormat() ? own.walDir() : own.logDir();
        return choose(WAL_DIR, file, current, other.get(), SettingsBesideFile::hasFiles);
    }

    private static boolean hasFiles(Path directory) {
        String[] names = directory.toFile().list();
        return names != null && Arrays.stream(names).anyMatch(name -> !name.equals("lost+found"));
    }

    /** Chooses between the directory that the file selects, and the one that is named beside it. */
    private Configuration choose(
            Setting<?> flag, Configuration file, Path own, Path other, Predicate<Path> hasData) {
        if (own.toAbsolutePath().normalize().equals(other.toAbsolutePath().normalize())) {
            return file;
        }
        String source = label.apply(beside.hasValue(flag) ? flag : NAME);
        boolean fillsGap = beside.hasValue(flag) && !file.hasValue(flag);
        boolean ownHasData = hasData.test(own);
        if (fillsGap && !ownHasData) return file.with(flag, other);
        if (fillsGap || (!ownHasData && hasData.test(other))) {
            throw new ConfigException(
                    "%s selects %s, but the configuration file selects %s, and %s holds a member's data; set %s in the file to the directory with this member's data, or remove %1$s"
                            .formatted(source, other, own, fillsGap ? own : other, flag.name()));
        }
        if (beside.hasValue(flag)) {
            log.warn(
                    "the configuration file overrides " + flag.name(),
                    "ignored",
                    source + "=" + other,
                    flag.name(),
                    own.toString());
        }
        return file;
    }
}
