package io.quorate.engine.server.support;

import static io.quorate.engine.settings.PluginSettings.DISCOVERY_SETTING;
import static io.quorate.engine.settings.SecuritySettings.CERT_FILE;
import static io.quorate.engine.settings.SecuritySettings.PEER_CERT_FILE;
import static io.quorate.engine.settings.SecuritySettings.PEER_CLIENT_CERT_FILE;
import static io.quorate.engine.settings.SecuritySettings.PEER_TRUSTED_CA_FILE;
import static io.quorate.engine.settings.SecuritySettings.TRUSTED_CA_FILE;

import io.quorate.api.tls.pem.Pem;
import io.quorate.engine.server.config.DiscoverySelection;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.DeclaredSettings;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.service.support.MemberReport;
import io.quorate.engine.service.support.MemberReport.Part;
import io.quorate.engine.settings.PluginOptions;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingCatalog;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Describes the configuration of a running member, without its secrets. Thread-safe. */
public record ConfigurationReport(ServerConfig config, PluginRegistry plugins) {
    private static final Duration EXPIRY_NOTICE = Duration.ofDays(30);

    /** Adds the settings, the plugins, the certificates' expiry and the disk to a report. */
    public void addTo(MemberReport report) {
        List<String> changed = new ArrayList<>(List.of("# Settings that are set"));
        List<String> unchanged = new ArrayList<>(List.of("", "# Defaults"));
        for (Setting<?> flag : SettingCatalog.ALL) {
            (config.settings().hasValue(flag) ? changed : unchanged)
                    .add(flag + "=" + display(flag));
        }
        report.add(Part.SETTINGS, changed).add(Part.SETTINGS, unchanged);
        addPlugins(plugins, report);
        for (var flag :
                List.of(
                        CERT_FILE,
                        TRUSTED_CA_FILE,
                        PEER_CERT_FILE,
                        PEER_CLIENT_CERT_FILE,
                        PEER_TRUSTED_CA_FILE)) {
            config.get(flag).ifPresent(file -> addExpiry(flag, file, report));
        }
        DiskReport.addTo(report, MemberLayout.of(config));
    }

    /** Returns the values of the flags that the operator has changed, by name. */
    public Map<String, String> changedFlags() {
        Map<String, String> changed = new HashMap<>(config.launch().changedFlags());
        for (Setting<?> flag : plugins.settingsFlags()) {
            changed.computeIfPresent(flag.name(), (_, _) -> display(flag));
        }
        return changed;
    }

    private String display(Setting<?> flag) {
        if (!(config.get(flag) instanceof PluginOptions options)) {
            return flag.redactForHttp(config.settings().text(flag));
        }
        List<String> settings = new ArrayList<>();
        options.byPlugin()
                .forEach((plugin, values) ->
                        values.forEach((key, value) ->
                                settings.add(
                                        plugin
                                                + "."
                                                + key
                                                + "="
                                                + display(flag, plugin, key, value))));
        return String.join(" ", settings);
    }

    private String display(Setting<?> flag, String plugin, String key, String value) {
        Optional<Setting<?>> sameFlag =
                flag.equals(DISCOVERY_SETTING)
                        ? DiscoverySelection.flagOf(plugin, key)
                        : Optional.empty();
        return sameFlag.isPresent()
                ? sameFlag.get().redactForHttp(value)
                : DeclaredSettings.display(plugins.declaredSettings(flag, plugin), key, value);
    }

    static void addPlugins(PluginRegistry plugins, MemberReport report) {
        for (PluginRegistry.PluginInfo plugin : plugins.list()) {
            report.add(
                    Part.PLUGINS,
                    String.join(
                            "\t",
                            plugin.name(),
                            plugin.kind(),
                            plugin.version(),
                            plugin.location()));
        }
    }

    /** A bundle of CAs may keep one that has expired, so its latest expiry counts. */
    private static void addExpiry(Setting<?> flag, Path file, MemberReport report) {
        if (Files.exists(file) && !Files.isRegularFile(file)) return;
        try {
            List<Instant> expiries =
                    Pem.certificates(file).stream()
                            .map(X509Certificate::getNotAfter)
                            .map(Date::toInstant)
                            .sorted()
                            .toList();
            boolean isBundle = flag.equals(TRUSTED_CA_FILE) || flag.equals(PEER_TRUSTED_CA_FILE);
            Instant expiry = isBundle ? expiries.getLast() : expiries.getFirst();
            String sentence =
                    "The certificate in %s (%s) %s at %s."
                            .formatted(
                                    file,
                                    flag,
                                    expiry.isBefore(Instant.now()) ? "expired" : "expires",
                                    expiry);
            report.add(Part.HEALTH, sentence);
            if (expiry.isBefore(Instant.now().plus(EXPIRY_NOTICE))) {
                report.add(Part.WARNINGS, sentence + " Replace it.");
            }
        } catch (IOException | GeneralSecurityException e) {
            report.add(
                    Part.WARNINGS,
                    "The certificate in %s (%s) cannot be read. The member needs it to restart."
                            .formatted(file, flag));
        }
    }
}
