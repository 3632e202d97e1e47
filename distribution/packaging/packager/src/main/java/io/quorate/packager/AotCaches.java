package io.quorate.packager;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/**
 * Records the start-up caches of the image and the packages. A cache holds for jars of one path and
 * one time, so the programs run inside the image's own root. A user namespace allows that without
 * privileges or a container engine.
 */
final class AotCaches {
    private static final String CHROOT_SCRIPT =
            """
            PATH=$PATH:/usr/sbin:/sbin
            mount --rbind /dev "$0/dev" && mount --rbind /proc "$0/proc" &&
            exec chroot "$0" /usr/bin/env -i PATH=/usr/bin LANG=C.UTF-8 "$@"
            """;

    /**
     * The caches go to other machines: they must hold no code for this one's processor, nor depend
     * on how much memory it has.
     */
    private static final String PORTABLE_OPTIONS =
            "QUORATE_JAVA_OPTS=-XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching -XX:MaxRAM=8g";

    private AotCaches() {}

    /** Leaves the root with the modes and times that it is packed with. */
    static void record(StagingArea staging, Consumer<String> log) throws IOException {
        FileTrees.normalize(staging.root());
        if (!canChroot(staging, log)) return;
        log.accept("recording start-up caches");
        for (String command : List.of("etcd", "etcdctl")) {
            if (!Files.exists(staging.home().resolve("bin").resolve(command))) continue;
            try {
                runInChroot(
                        staging,
                        "QUORATE_AOT=record",
                        PORTABLE_OPTIONS,
                        staging.recipe().home() + "/bin/" + command);
            } catch (PackagingException e) {
                Path logFile = staging.home().resolve("lib/" + command + ".aot.log");
                if (!Files.exists(logFile)) throw e;
                log.accept(
                        command
                                + " gets no AOT cache; its training run failed:\n"
                                + Files.readString(logFile));
                Files.delete(logFile);
            }
        }
        for (Path leftover : FileTrees.list(staging.root().resolve("tmp"))) {
            FileTrees.delete(leftover);
        }
        FileTrees.normalize(staging.root());
    }

    private static boolean canChroot(StagingArea staging, Consumer<String> log) {
        try {
            runInChroot(staging, "id");
            return true;
        } catch (PackagingException | IOException e) {
            log.accept(
                    "no start-up caches are made, so starts will be slower; allow user namespaces"
                            + " for them: "
                            + e.getMessage());
            return false;
        }
    }

    private static void runInChroot(StagingArea staging, String... command) throws IOException {
        ProcessBuilder unshare =
                new ProcessBuilder(
                        "unshare", "--map-root-user", "--mount", "sh", "-c", CHROOT_SCRIPT);
        unshare.command().add(staging.root().toString());
        unshare.command().addAll(List.of(command));
        ExternalTools.run(unshare);
    }
}
