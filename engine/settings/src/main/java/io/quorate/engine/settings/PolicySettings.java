package io.quorate.engine.settings;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.RotatingFile.RotationConfig;
import io.quorate.engine.settings.Setting.Trait;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Settings for memory, audit logging, rate limits and the console. etcd has no equivalents. */
public final class PolicySettings {
    static final Section MEMORY = new Section("Memory (Quorate)");
    static final Section POLICY = new Section("Audit logging and rate limits (Quorate)");
    static final Section CONSOLE = new Section("Console (Quorate)");

    public static final Setting<Long> MEMORY_LIMIT =
            MEMORY.size("memory-limit", "0")
                    .displayedDefault("the container's memory limit")
                    .trait(Trait.APPLIES_BESIDE_FILE)
                    .trait(Trait.REPLACEABLE)
                    .help(
                            "Maximum resident memory of the process, for example 512MiB. The heap,"
                                    + " caches and buffers are sized from it.",
                            "A lower container (cgroup) limit takes precedence. Without any limit,"
                                    + " the heap is a quarter of the host's memory. For an embedded member, this is its part of the JVM's heap: by default a quarter, from 64MiB to 256MiB.");

    public static final Setting<Integer> STORAGE_NATIVE_MEMORY =
            MEMORY.smallNumber("storage-native-memory", SettingType.UNSIGNED, 0)
                    .trait(Trait.IGNORABLE)
                    .require(percent -> percent <= 90, "must be a percentage from 0 to 90")
                    .help(
                            "Percentage of the heap that is given to the storage plugins as native memory instead.",
                            "It needs a memory limit, and a plugin with a native engine. The built-in plugins do not use it.");

    public static final Setting<Optional<Path>> AUDIT_LOG =
            POLICY.path("audit-log")
                    .help(
                            "Path of the audit log, which gets one JSON line for each write request"
                                    + " and each denied request.",
                            "Empty disables the audit log file.");

    public static final Setting<String> AUDIT_LOG_CALLS =
            POLICY.string("audit-log-calls", "writes")
                    .check((mode, _) -> checkAuditMode(mode))
                    .help(
                            "Requests to audit: writes or all.",
                            "The value writes also covers snapshot downloads, and requests that"
                                    + " fail authentication or authorization.");

    public static final Setting<RotationConfig> AUDIT_LOG_ROTATION_CONFIG_JSON =
            POLICY.string(
                            "audit-log-rotation-config-json",
                            "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\":"
                                    + " false, \"compress\": false}")
                    .map(RotationConfig::parse)
                    .help(
                            "Rotation settings for the audit log, in the format of"
                                    + " --log-rotation-config-json.",
                            "maxsize is in MiB and maxage in days; 0 keeps all rotated files.");

    public static final Setting<String> AUDIT_PLUGIN =
            POLICY.string("audit-plugin", "")
                    .help(
                            "Name of an audit plugin that receives the same audit records.",
                            "Works with or without --audit-log.");

    public static final Setting<PluginOptions> AUDIT_SETTING =
            POLICY.pluginOptions("audit-setting")
                    .check((options, config) ->
                            options.requireOnly(
                                    List.of(config.get(AUDIT_PLUGIN)),
                                    "audit plugin",
                                    AUDIT_PLUGIN))
                    .help(
                            "Setting of the audit plugin, for example acme.topic=etcd. Can be"
                                    + " repeated.",
                            "In the configuration file, use a map from plugin name to a map of"
                                    + " settings.");

    public static final Setting<List<String>> LIMITS =
            POLICY.list("limits", SettingType.LIST, "")
                    .trait(Trait.APPLIES_BESIDE_FILE)
                    .help(
                            "Rate and concurrency limits for clients, for example user:alice"
                                    + " requests=100 bytes=4MiB concurrency=10 (requests per second,"
                                    + " bytes per second, concurrent requests).",
                            "Other scopes are role:NAME, prefix:KEY_PREFIX, user:* (each user"
                                    + " separately) and all.");

    public static final Setting<Boolean> ENABLE_CONSOLE =
            CONSOLE.bool("enable-console", true)
                    .trait(Trait.APPLIES_BESIDE_FILE)
                    .trait(Trait.REPLACEABLE)
                    .help(
                            "Serve the web console at /console.",
                            "Disabled in the sample configuration.");

    private PolicySettings() {}

    private static void checkAuditMode(String mode) {
        if (mode.equals("writes") || mode.equals("all")) return;
        throw new ConfigException(
                "invalid --audit-log-calls \"" + mode + "\"; must be writes or all");
    }
}
