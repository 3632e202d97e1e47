package io.quorate.engine.server;

import static io.quorate.engine.settings.MemberSettings.DATA_DIR;
import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.ObservabilitySettings.LISTEN_METRICS_URLS;
import static io.quorate.engine.settings.PluginSettings.DISCOVERY_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.LISTEN_EXTENSION_URLS;
import static io.quorate.engine.settings.PluginSettings.PLUGINS;
import static io.quorate.engine.settings.PluginSettings.PLUGINS_DIR;
import static io.quorate.engine.settings.PolicySettings.AUDIT_LOG;
import static io.quorate.engine.settings.SecuritySettings.CA_KEY_FILE;
import static io.quorate.engine.settings.SecuritySettings.CERT_FILE;
import static io.quorate.engine.settings.SecuritySettings.KEY_FILE;

import io.quorate.api.common.CloseStack;
import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.server.automation.AutomationConfig;
import io.quorate.engine.server.bootstrap.MembershipDiscovery;
import io.quorate.engine.server.config.DiscoverySelection;
import io.quorate.engine.server.config.MembershipSecret;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.network.HttpExtensions;
import io.quorate.engine.server.network.ServerTls;
import io.quorate.engine.server.plugin.AdmissionChainFactory;
import io.quorate.engine.server.plugin.AuthenticationPluginsFactory;
import io.quorate.engine.server.plugin.ContinuousBackupFactory;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.plugin.PluginRegistry.StoragePlugin;
import io.quorate.engine.server.plugin.PluginSettingsCheck;
import io.quorate.engine.server.plugin.WitnessPlugins;
import io.quorate.engine.server.process.ResourceLimits;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.MemberDescriptor;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.server.storage.StoragePluginCheck;
import io.quorate.engine.server.storage.Stores;
import io.quorate.engine.server.takeover.Takeover;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Part;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Makes the checks of {@link Startup} that are possible while another process runs the member. It
 * takes no lock, opens no store, contacts no peer, and changes no file of the member.
 */
public final class ConfigurationCheck {
    private final ServerConfig config;
    private final MemberLayout layout;
    private final PluginRegistry plugins;
    private final List<String> notes = new ArrayList<>();

    private ConfigurationCheck(ServerConfig config) {
        this.config = config;
        this.layout = MemberLayout.of(config);
        this.plugins = PluginRegistry.load(config.get(PLUGINS_DIR));
    }

    /**
     * Checks a configuration. Logs the warnings that a start would log.
     *
     * @return sentences about what a start would do, and about what could not be checked
     * @throws ConfigException if the member would not start
     * @throws StorageException if its data is unusable
     * @throws IOException if there is no temporary directory
     */
    public static List<String> run(ServerConfig config) throws IOException {
        return new ConfigurationCheck(config).run();
    }

    private List<String> run() throws IOException {
        MemoryBudget memory = MemoryBudget.ofMemberHeap(MemberScope.current().heapBytes());
        ResourceLimits.check(config, memory.heapBytes());
        var _ = RootAccount.read(config);
        var _ = MembershipSecret.of(config);
        var _ = MemberDescriptor.read(layout);
        DataDirectory directory = DataDirectory.inspect(config);
        checkTls();
        checkListenAddresses();
        checkWritablePaths();
        plugins.requireInstalled(config.get(PLUGINS));
        StoragePluginCheck.requireUsable(config, plugins);
        var _ = new HttpExtensions(config, plugins);
        checkStorage(directory);
        checkDiscovery(directory.isNew());
        AuthenticationPluginsFactory.checkTransport(config, plugins);
        AdmissionChainFactory.checkTransport(config, plugins);
        try (var stores = new CloseStack()) {
            List<Path> dataDirs = layout.dataDirectories();
            ContinuousBackupFactory.open(
                            config,
                            dataDirs,
                            plugins,
                            memory.auxiliaryBytes(),
                            new MetricRegistry())
                    .ifPresent(stores::add);
            WitnessPlugins.open(config, dataDirs, plugins).ifPresent(stores::add);
        }
        notes.addAll(PluginSettingsCheck.run(config, plugins, directory.isNew()));
        return notes;
    }

    /** The certificates that a member creates for itself go to a temporary directory. */
    private void checkTls() throws IOException {
        Path scratch = Files.createTempDirectory("quorate-check");
        try {
            ServerConfig redirected = config.with(DATA_DIR, scratch);
            if (config.get(CA_KEY_FILE).isPresent() && config.get(CERT_FILE).isPresent()) {
                redirected =
                        redirected
                                .with(CERT_FILE, scratch.resolve("server.pem"))
                                .with(KEY_FILE, scratch.resolve("server.key"));
            }
            var _ = ClusterAuthority.open(redirected);
            var _ = ServerTls.of(redirected);
            TlsSettingsCheck.run(config);
        } finally {
            DurableFiles.deleteTree(scratch);
        }
    }

    /** The running member has the ports, so this binds other ports of the same addresses. */
    private void checkListenAddresses() {
        List<MemberUrl> urls = new ArrayList<>(config.allClientListenUrls());
        for (var flag : List.of(LISTEN_PEER_URLS, LISTEN_METRICS_URLS, LISTEN_EXTENSION_URLS)) {
            urls.addAll(config.get(flag));
        }
        for (MemberUrl url : urls) {
            if (url.isUnixSocket()) continue;
            try (var socket = new ServerSocket()) {
                socket.bind(new InetSocketAddress(url.address().getAddress(), 0));
            } catch (IOException e) {
                throw new ConfigException(
                        "cannot listen on %s: %s; use an address of this host"
                                .formatted(url, e.getMessage()),
                        e);
            }
        }
    }

    private void checkWritablePaths() {
        if (Stores.isDurable(config.storage(), plugins)) {
            requireWritable(layout.dataDir());
            requireWritable(layout.configuredLogDir());
        }
        config.get(AUDIT_LOG).ifPresent(ConfigurationCheck::requireWritable);
    }

    /** Throws {@link ConfigException} unless this user can write to a path, or create it. */
    public static void requireWritable(Path path) {
        Path existing = path.toAbsolutePath();
        while (!Files.exists(existing) && existing.getParent() != null) {
            existing = existing.getParent();
        }
        if (Files.isWritable(existing)) return;
        throw new ConfigException(
                "user %s cannot write to %s; change its owner, or run this command as the member's user"
                        .formatted(System.getProperty("user.name"), existing));
    }

    private void checkStorage(DataDirectory directory) {
        Path dataDir = layout.dataDir().toAbsolutePath();
        if (layout.isEtcdFormat()) {
            Stores.rejectUnusedSettings(config.storage(), plugins);
            Takeover.checkIfNeeded(config, plugins);
            notes.add("The member will convert etcd's data in " + dataDir + ".");
            return;
        }
        StoragePlugin log = Stores.selectedPlugin(config.storage(), plugins, Part.LOG);
        StoragePlugin state = Stores.selectedPlugin(config.storage(), plugins, Part.STATE);
        Stores.requireOpenable(config.storage(), directory, plugins, log, state);
        notes.add(
                directory.isNew()
                        ? "The member will be new, because " + dataDir + " has no data."
                        : "The member will use the data in " + dataDir + ".");
        noteConversion(Part.LOG, layout.logDir(), log);
        noteConversion(Part.STATE, layout.stateDir(), state);
    }

    private void noteConversion(Part part, Path directory, StoragePlugin selected) {
        Optional<String> recorded = MemberLayout.pluginOf(directory);
        if (recorded.isEmpty() || recorded.get().equals(selected.name())) return;
        notes.add(
                "It will convert the %s from %s to %s."
                        .formatted(
                                PluginRegistry.displayName(part), recorded.get(), selected.name()));
    }

    private void checkDiscovery(boolean isNewMember) {
        if (!config.get(DISCOVERY_PLUGIN).isEmpty()) {
            ServerConfig named = AutomationConfig.withName(config);
            if (MembershipDiscovery.openSource(named, plugins).isPresent()) {
                AutomationConfig.checkStorage(config, plugins);
                return;
            }
            DiscoverySelection.requireAdvertisedClientUrls(config.settings());
        }
        // Any other plugin could wait for the members, or register this one.
        if (config.discovery().plugin().equals(DiscoverySelection.STATIC)) {
            var _ = MembershipDiscovery.discover(config, plugins, isNewMember);
        }
    }
}
