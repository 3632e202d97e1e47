package io.quorate.packager;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The layout of the temporary directory in which a distribution is built. */
record StagingArea(Recipe recipe, Path workDirectory) {
    /** The commands that the image and the packages put on the {@code PATH}. */
    static final List<String> COMMANDS = List.of("etcd", "etcdctl", "etcdutl");

    /** Returns the root filesystem of the image. */
    Path root() {
        return workDirectory.resolve("root");
    }

    Path home() {
        return FileTrees.resolveUnder(root(), recipe.installationPath());
    }

    Path runtime() {
        return home().resolve("runtime");
    }

    Path artifactsDirectory() {
        return workDirectory.resolve("results");
    }

    /** Returns {@code NAME-VERSION}, the prefix of most artifact names. */
    String releaseName() {
        return recipe.name() + "-" + recipe.version();
    }

    /**
     * Creates a symbolic link in {@code directory} for each of the {@link #COMMANDS} that the
     * distribution includes.
     */
    void linkCommands(Path directory) throws IOException {
        Files.createDirectories(directory);
        for (String command : COMMANDS) {
            if (!Files.exists(home().resolve("bin").resolve(command))) continue;
            Files.createSymbolicLink(
                    directory.resolve(command), Path.of(recipe.installationPath(), "bin", command));
        }
    }
}
