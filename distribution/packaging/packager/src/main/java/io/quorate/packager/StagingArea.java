package io.quorate.packager;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The places in the temporary folder where a distribution is put together. */
record StagingArea(Recipe recipe, Path work) {
    /** The commands that an installation puts on the path. */
    static final List<String> COMMANDS = List.of("etcd", "etcdctl", "etcdutl");

    /** The file system of the image. */
    Path root() {
        return work.resolve("root");
    }

    Path home() {
        return FileTrees.resolveUnder(root(), recipe.home());
    }

    Path runtime() {
        return home().resolve("runtime");
    }

    Path artifacts() {
        return work.resolve("results");
    }

    /** Name and version, with which most names of results begin. */
    String releaseName() {
        return recipe.name() + "-" + recipe.version();
    }

    /** Puts symbolic links to the commands into a folder. */
    void linkCommands(Path directory) throws IOException {
        Files.createDirectories(directory);
        for (String command : COMMANDS) {
            if (!Files.exists(home().resolve("bin").resolve(command))) continue;
            Files.createSymbolicLink(
                    directory.resolve(command), Path.of(recipe.home(), "bin", command));
        }
    }
}
