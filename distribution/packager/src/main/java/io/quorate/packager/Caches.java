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
final class Caches {
    private static final String ENTER =
            """
            PATH=$PATH:/usr/sbin:/sbin
            mount --rbind /dev "$0/dev" && mount --rbind /proc "$0/proc" &&
            exec chroot "$0" /usr/bin/env -i PATH=/usr/bin LANG=C.UTF-8 "$@"
            """;

    /**
     * The caches go to other machines: they must hold no code for this one's processor, nor depend
     * on how much memory it has.
     */
    private static final String PORTABLE =
            "QUORATE_JAVA_OPTS=-XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching -XX:MaxRAM=8g";

    private Caches() {}

    /** Leaves the root with the modes and times that it is packed with. */
    static void record(Stage stage, Consumer<String> notes) throws IOException {
        Trees.normalize(stage.root());
        if (!canEnter(stage, notes)) return;
        notes.accept("recording start-up caches");
        for (String command : List.of("etcd", "etcdctl")) {
            if (!Files.exists(stage.home().resolve("bin").resolve(command))) continue;
            try {
                inside(
                        stage,
                        "QUORATE_AOT=record",
                        PORTABLE,
                        stage.recipe().home() + "/bin/" + command);
            } catch (PackException e) {
                Path log = stage.home().resolve("lib/" + command + ".aot.log");
                if (!Files.exists(log)) throw e;
                notes.accept(
                        command
                                + " gets no AOT cache; its training run failed:\n"
                                + Files.readString(log));
                Files.delete(log);
            }
        }
        for (Path left : Trees.list(stage.root().resolve("tmp"))) Trees.delete(left);
        Trees.normalize(stage.root());
    }

    private static boolean canEnter(Stage stage, Consumer<String> notes) {
        try {
            inside(stage, "id");
            return true;
        } catch (PackException | IOException e) {
            notes.accept(
                    "no start-up caches are made, so starts will be slower; allow user namespaces for them: "
                            + e.getMessage());
            return false;
        }
    }

    private static void inside(Stage stage, String... command) throws IOException {
        ProcessBuilder unshare =
                new ProcessBuilder("unshare", "--map-root-user", "--mount", "sh", "-c", ENTER);
        unshare.command().add(stage.root().toString());
        unshare.command().addAll(List.of(command));
        Tools.run(unshare);
    }
}
