package io.quorate.engine.state.model;

/**
 * The state of a cluster downgrade.
 *
 * @param enabled whether a downgrade is in progress
 * @param targetVersion such as {@code 3.6.0}; empty if no downgrade is in progress
 */
public record DowngradeInfo(boolean enabled, String targetVersion) {
    public static final DowngradeInfo NONE = new DowngradeInfo(false, "");
}
