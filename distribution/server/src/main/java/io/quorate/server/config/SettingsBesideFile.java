package io.quorate.server.config;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER;
import static io.quorate.engine.settings.MemberSettings.DATA_DIR;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.MemberSettings.WAL_DIR;

import io.quorate.api.common.ConfigException;
import io.quorate.cli.system.DistributionConfig;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.PluginOptions;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingType;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.storage.StorageException;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The flags, or the variables, that are set beside a configuration file. As in etcd, the file
 * replaces them, but it cannot drop one of the {@link CriticalSettings}.
 *
 * @param label returns the name of the flag or variable of a setting
 */
record SettingsBesideFile(
        Configuration beside,
        Function<Setting<?>, String> label,
        DistributionConfig distribution,
        ConfigLog log) {

    /** Returns whether a setting can matter beside a file. */
    static boolean isRelevant(Setting<?> setting) {
        return CriticalSettings.contains(setting)
                || setting.equals(NAME)
                || setting.type() == SettingType.SETTINGS;
    }

    /**
     * Returns the values of the file, with the directories that only these settings name.
     *
     * @throws ConfigException if a security setting or the peers would be dropped, or data left
     *     behind
     */
    Configuration reconcile(Configuration file) {
        for (Setting<?> flag : beside.explicitSettings()) {
            if (!dropsSecurity(flag, file) && !dropsPeers(flag, file)) continue;
            throw new ConfigException(
                    "%s would be ignored, because the configuration file replaces flags and variables; move the setting into the file"
                            .formatted(label.apply(flag)));
        }
        try {
            return reconcileWalDir(reconcileDataDir(file));
        } catch (StorageException | InvalidPathException e) {
            throw new ConfigException(String.valueOf(e.getMessage()), e);
        }
    }

    private boolean dropsPeers(Setting<?> flag, Configuration file) {
        return findsPeers(flag, beside)
                && CriticalSettings.PEER_SOURCES.stream().noneMatch(own -> findsPeers(own, file));
    }

    /** A list of one member, as in the sample file, finds no others. */
    private static boolean findsPeers(Setting<?> flag, Configuration values) {
        return CriticalSettings.PEER_SOURCES.contains(flag)
                && values.hasValue(flag)
                && (!flag.equals(INITIAL_CLUSTER)
                        || InitialCluster.parse(values.text(flag), "").peerUrls().size() > 1);
    }

    private boolean dropsSecurity(Setting<?> flag, Configuration file) {
        boolean isSecurity = CriticalSettings.isSecurity(flag);
        if (flag.type() == SettingType.SETTINGS) {
            var inFile = (PluginOptions) file.get(flag);
            for (var plugin : ((PluginOptions) beside.get(flag)).byPlugin().entrySet()) {
                for (var option : plugin.getValue().entrySet()) {
                    String name = plugin.getKey() + "." + option.getKey();
                    if (!isSecurity && !CriticalSettings.hasSecurityTerm(name)) continue;
                    String value = inFile.of(plugin.getKey()).get(option.getKey());
                    if (!option.getValue().equals(value)) return true;
                }
            }
            return false;
        }
        if (!isSecurity || !beside.hasValue(flag) || flag.isDefault(beside.text(flag))) {
            return false;
        }
        return flag.isBoolean()
                ? flag.isDefault(file.text(flag))
                : !beside.text(flag).equals(file.text(flag));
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
