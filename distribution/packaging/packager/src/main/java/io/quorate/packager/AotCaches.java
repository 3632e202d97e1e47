package io.quorate.packager;

import io.quorate.api.common.Product;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/**
 * Records the AOT caches for the formats with a runtime. A cache is valid only for jars with the
 * same paths and modification times, so the training runs see the staged files mounted at {@code
 * /opt}. A user namespace makes that possible without privileges.
 */
final class AotCaches {
    private static final String MOUNT_SCRIPT =
            "mount --bind \"$0/opt\" /opt && exec env -i PATH=/usr/bin:/bin \"$@\"";

    private AotCaches() {}

    /** Records the caches for the packages' directory, if possible. */
    static void recordForPackages(StagingArea staging, Consumer<String> log) throws IOException {
        record(staging, staging.recipe().installationPath(), log);
    }

    /** Records the caches for a tarball that is extracted to {@code /opt}, if possible. */
    static void recordForTarball(StagingArea staging, Consumer<String> log) throws IOException {
        String path = "/opt/" + staging.releaseName();
        Path extracted = Files.move(staging.home(), FileTrees.resolveUnder(staging.root(), path));
        record(staging, path, log);
        Files.move(extracted, staging.home());
    }

    /** Deletes the caches and their stamps. */
    static void delete(StagingArea staging) throws IOException {
        try (var files =
                Files.newDirectoryStream(staging.home().resolve("lib"), "*.aot{,.stamp}")) {
            for (Path file : files) Files.delete(file);
        }
    }

    /** Leaves the root with normalized modes and timestamps. */
    private static void record(StagingArea staging, String path, Consumer<String> log)
            throws IOException {
        Path home = FileTrees.resolveUnder(staging.root(), path);
        FileTrees.normalizeModesAndTimestamps(staging.root());
        if (!canMount(staging, log)) return;
        log.accept("recording AOT caches");
        Product product = staging.recipe().identity();
        for (String command : List.of(product.server(), product.client())) {
            if (!Files.exists(home.resolve("bin").resolve(command))) continue;
            try {
                runInNamespace(
                        staging,
                        product.launcherVariable("AOT") + "=record",
                        path + "/bin/" + command);
            } catch (PackagingException e) {
                Path logFile = home.resolve("lib/" + command + ".aot.log");
                if (!Files.exists(logFile)) throw e;
                log.accept(
                        "skipping the AOT cache of "
                                + command
                                + " because its training run failed:\n"
                                + Files.readString(logFile));
                Files.delete(logFile);
            }
        }
        FileTrees.normalizeModesAndTimestamps(staging.root());
    }

    private static boolean canMount(StagingArea staging, Consumer<String> log) {
        try {
            runInNamespace(staging, "true");
            return true;
        } catch (PackagingException | IOException e) {
            log.accept(
                    "skipping the AOT caches, so start-up will be slower; enable user namespaces to"
                            + " record them: "
                            + e.getMessage());
            return false;
        }
    }

    private static void runInNamespace(StagingArea staging, String... command) throws IOException {
        ProcessBuilder unshare =
                new ProcessBuilder(
                        "unshare", "--map-root-user", "--mount", "sh", "-c", MOUNT_SCRIPT);
        unshare.command().add(staging.root().toString());
        unshare.command().addAll(List.of(command));
        ExternalTools.run(unshare);
    }
}
