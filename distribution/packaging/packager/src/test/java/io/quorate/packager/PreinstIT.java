package io.quorate.packager;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * Runs the {@code preinst} script of the {@code .deb} with the real dpkg-query on a one-package
 * database. Installation must fail while Debian's etcd-server is removed but not purged, because a
 * later purge would delete the data directory.
 */
@Tag("ci")
class PreinstIT {
    @TempDir Path dpkgDatabase;

    @ParameterizedTest
    @CsvSource({
        "install, etcd-server, deinstall ok config-files, 1",
        "install, etcd-server, install ok installed, 1",
        "install, etcd-server, purge ok not-installed, 0",
        "install, etcd-client, install ok installed, 1",
        "install, etcd-client, deinstall ok config-files, 0",
        "upgrade, etcd-server, deinstall ok config-files, 0"
    })
    void installFailsWhileDebiansPackagesRemain(
            String action, String packageName, String status, int expectedExitCode)
            throws Exception {
        Files.writeString(
                dpkgDatabase.resolve("status"),
                "Package: %s\nStatus: %s\nVersion: 1\nArchitecture: all\n"
                        .formatted(packageName, status));
        String script = LinuxPackages.renderTemplate("preinst", Map.of("name", "own"));
        var builder = new ProcessBuilder("sh", "-c", script, "preinst", action);
        builder.environment().put("DPKG_ADMINDIR", dpkgDatabase.toString());

        Process preinst = builder.start();
        String stderr = preinst.errorReader().readAllAsString();
        assertEquals(expectedExitCode, preinst.waitFor(), stderr);
        assertEquals(
                expectedExitCode != 0,
                stderr.contains("because the package " + packageName),
                stderr);
    }
}
