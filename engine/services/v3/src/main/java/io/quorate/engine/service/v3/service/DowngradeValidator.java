package io.quorate.engine.service.v3.service;

import io.quorate.engine.state.model.DowngradeInfo;
import io.quorate.engine.state.model.EtcdError;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Validates the target version of a cluster downgrade. */
final class DowngradeValidator {
    /** A semantic version whose patch number is optional. */
    private static final Pattern VERSION_PATTERN =
            Pattern.compile("(\\d{1,9})\\.(\\d{1,9})(\\.\\d{1,9}([-+][0-9A-Za-z.+-]+)?)?");

    private DowngradeValidator() {}

    /** A cluster version, which has only a major and a minor number. */
    record Version(int major, int minor) {
        /** Returns the version in the form {@code 3.6.0}. */
        String toVersionString() {
            return major + "." + minor + ".0";
        }
    }

    /**
     * Parses a target version.
     *
     * @throws io.quorate.engine.state.model.EtcdException {@code WRONG_DOWNGRADE_VERSION} if it is
     *     malformed
     */
    static Version parseTarget(String text) {
        return tryParse(text).orElseThrow(EtcdError.WRONG_DOWNGRADE_VERSION::exception);
    }

    /**
     * Returns the cluster version without its patch number, such as {@code 3.7}.
     *
     * @throws io.quorate.engine.state.model.EtcdException {@code NO_CLUSTER_VERSION} if it is not
     *     known yet
     */
    static String majorMinor(Optional<String> clusterVersion) {
        Version version = parseClusterVersion(clusterVersion);
        return version.major() + "." + version.minor();
    }

    /**
     * Checks that the target is exactly one minor version back and that no downgrade is in
     * progress.
     *
     * @throws io.quorate.engine.state.model.EtcdException {@code INVALID_DOWNGRADE_TARGET} or
     *     {@code DOWNGRADE_IN_PROCESS}, checked in that order
     */
    static void validateTarget(
            Version target, Optional<String> clusterVersion, DowngradeInfo downgradeInfo) {
        Version currentVersion = parseClusterVersion(clusterVersion);
        if (!target.equals(new Version(currentVersion.major(), currentVersion.minor() - 1))) {
            throw EtcdError.INVALID_DOWNGRADE_TARGET.exception();
        }
        if (downgradeInfo.enabled()) {
            throw EtcdError.DOWNGRADE_IN_PROCESS.exception();
        }
    }

    private static Version parseClusterVersion(Optional<String> clusterVersion) {
        return clusterVersion
                .flatMap(DowngradeValidator::tryParse)
                .orElseThrow(EtcdError.NO_CLUSTER_VERSION::exception);
    }

    private static Optional<Version> tryParse(String text) {
        Matcher matcher = VERSION_PATTERN.matcher(text);
        return matcher.matches()
                ? Optional.of(
                        new Version(
                                Integer.parseInt(matcher.group(1)),
                                Integer.parseInt(matcher.group(2))))
                : Optional.empty();
    }
}
