package io.quorate.etcd;

import io.quorate.cli.system.DistributionConfig;
import io.quorate.engine.node.config.ServerVersion;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Locale;
import java.util.Properties;

/** The output of {@code etcd --version}: lines that external tools split at the colon. */
final class VersionText {
    private VersionText() {}

    /** Returns etcd's four lines, the Quorate release and the labels of a custom distribution. */
    static String of(DistributionConfig distribution) {
        StringBuilder text = new StringBuilder(standardVersionLines());
        for (String label : distribution.labels()) text.append(label).append('\n');
        return text.toString();
    }

    static String standardVersionLines() {
        return """
        etcd Version: %s
        Git SHA: %s
        Go Version: none (Java %s)
        Go OS/Arch: %s/%s
        Quorate Release: %s
        """
                .formatted(
                        ServerVersion.ETCD,
                        gitSha(),
                        System.getProperty("java.version"),
                        goOsName(),
                        goArchName(),
                        ServerVersion.release());
    }

    /** Returns the Git commit of this build, or {@code unknown} if it was not recorded. */
    static String gitSha() {
        Properties buildProperties = new Properties();
        try (InputStream input = VersionText.class.getResourceAsStream("build.properties")) {
            if (input != null) buildProperties.load(input);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return buildProperties.getProperty("git.sha", "unknown");
    }

    private static String goOsName() {
        String name = System.getProperty("os.name").toLowerCase(Locale.ROOT);
        if (name.startsWith("mac")) return "darwin";
        return name.startsWith("windows") ? "windows" : name;
    }

    private static String goArchName() {
        return switch (System.getProperty("os.arch")) {
            case "x86_64", "amd64" -> "amd64";
            case "aarch64" -> "arm64";
            case String other -> other;
        };
    }
}
