package io.quorate.engine.settings;

import io.quorate.api.common.ConfigException;

/** Settings for the witness of a cluster with two voters. etcd has no equivalents. */
public final class WitnessSettings {
    static final Section WITNESS = new Section("Witness (Quorate)");

    public static final Setting<String> WITNESS_URL =
            WITNESS.string("witness-url", "")
                    .help(
                            "Experimental. Location of the record that lets one of two voters continue without the other: file:///DIR or s3://BUCKET/PREFIX.",
                            "Set the same location on both. It must not fail together with a member. s3:// needs the plugin s3.");
    public static final Setting<PluginOptions> WITNESS_SETTING =
            WITNESS.pluginOptions("witness-setting")
                    .check(WitnessSettings::requireUrl)
                    .help(
                            "Setting of the witness store, for example s3.region=eu-west-1. Can be repeated.",
                            "In the configuration file, use a map from URL scheme to a map of settings.");

    private WitnessSettings() {}

    private static void requireUrl(PluginOptions options, Configuration config) {
        if (options.byPlugin().isEmpty() || !config.get(WITNESS_URL).isEmpty()) return;
        throw new ConfigException(
                "--witness-setting has no effect without --witness-url; set both or neither");
    }
}
