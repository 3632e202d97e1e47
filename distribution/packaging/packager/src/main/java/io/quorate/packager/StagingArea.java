package io.quorate.packager;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** The layout of the temporary directory in which a distribution is built. */
record StagingArea(Recipe recipe, Path workDirectory) {
    /** Returns the root file system of the packages. */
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

    /** Returns those of etcd's commands that the distribution includes. */
    List<String> commands() {
        return Stream.of("etcd", "etcdctl", "etcdutl")
                .filter(command -> Files.exists(home().resolve("bin").resolve(command)))
                .toList();
    }
}
