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

    /** Returns the server and its tools that the distribution includes, and the added commands. */
    List<String> commands() {
        Stream<String> added =
                recipe.files().keySet().stream()
                        .filter(target -> target.matches("bin/[^/]+"))
                        .map(target -> target.substring("bin/".length()));
        return Stream.concat(recipe.identity().commands().stream(), added)
                .filter(command -> Files.isRegularFile(home().resolve("bin").resolve(command)))
                .toList();
    }
}
