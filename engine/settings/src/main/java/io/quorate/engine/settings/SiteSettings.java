package io.quorate.engine.settings;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.settings.Setting.Trait;

/** Settings for a cluster that spans several sites (ADR 47). */
public final class SiteSettings {
    static final Section SITES = new Section("Read replicas and leader priority (Quorate)");

    public static final Setting<Boolean> REPLICA =
            SITES.bool("replica", false)
                    .check(SiteSettings::checkReplica)
                    .help(
                            "Serve the whole API while this member is a learner, as a read replica.",
                            "The member must join a running cluster as a learner. No effect once it is promoted.");

    public static final Setting<Integer> LEADER_PRIORITY =
            SITES.smallNumber("leader-priority", SettingType.INTEGER, 0)
                    .require(
                            priority -> priority >= 0 && priority <= 100,
                            "must be from 0 to 100 (set to %s)")
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Preference for this member as the leader, from 0 to 100.",
                            "The leader transfers leadership to the healthy voter with the highest priority. Elections are not affected.");

    private SiteSettings() {}

    private static void checkReplica(boolean replica, Configuration config) {
        if (!replica) return;
        if (config.get(LEADER_PRIORITY) > 0) {
            throw new ConfigException(
                    "a replica cannot be the leader; remove --leader-priority or --replica");
        }
        if (config.get(FeatureSettings.FORCE_NEW_CLUSTER)) {
            throw new ConfigException(
                    "--force-new-cluster needs a voter; to recover from a replica, restore from its data directory with \"etcdutl snapshot restore\"");
        }
        if (config.get(PluginSettings.TRANSPORT).equals("rafthttp")) {
            throw new ConfigException(
                    "--transport=rafthttp keeps the cluster in etcd compatibility mode, which does not support --replica; remove one of the two flags");
        }
    }
}
