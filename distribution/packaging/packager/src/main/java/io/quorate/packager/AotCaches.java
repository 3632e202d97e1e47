package io.quorate.packager;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/**
 * Records the AOT caches for the packages. A cache is valid only for jars with the same paths and
 * modification times, so the training runs see the staged files mounted at {@code /opt}. A user
 * namespace makes that possible without privileges.
 */
final class AotCaches {
    private static final String MOUNT_SCRIPT =
            "mount --bind \"$0/opt\" /opt && exec env -i PATH=/usr/bin:/bin \"$@\"";

    private AotCaches() {}

    /** Records the caches if possible, and leaves the root with normalized modes and timestamps. */
    static void recordCaches(StagingArea staging, Consumer<String> log) throws IOException {
        FileTrees.normalizeModesAndTimestamps(staging.root());
        if (!canMount(staging, log)) return;
        log.accept("recording AOT caches");
        for (String command : List.of("etcd", "etcdctl")) {
            if (!Files.exists(staging.home().resolve("bin").resolve(command))) continue;
            try {
                runInNamespace(
                        staging,
                        "QUORATE_AOT=record",
                        staging.recipe().installationPath() + "/bin/" + command);
            } catch (PackagingException e) {
                Path logFile = staging.home().resolve("lib/" + command + ".aot.log");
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
