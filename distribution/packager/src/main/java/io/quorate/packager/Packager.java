package io.quorate.packager;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Makes the formats of one distribution. They all come from one folder that grows: jars and
 * plugins, then the Java runtime, then the start-up caches. Results appear when all are made.
 */
final class Packager {
    private final Path base;
    private final Recipe recipe;
    private final Consumer<String> notes;

    /**
     * @param base the installation of Quorate to begin with, which is only read
     * @param notes is told of progress, and of what had to be left out
     */
    Packager(Path base, Recipe recipe, Consumer<String> notes) {
        this.base = base;
        this.recipe = recipe;
        this.notes = notes;
    }

    void make(Set<Format> formats, Path into) throws IOException {
        Path work = Files.createTempDirectory(Files.createDirectories(into).toRealPath(), ".pack");
        try {
            Stage stage = new Stage(recipe, work);
            build(formats, stage);
            publish(stage.results(), into);
        } finally {
            Trees.delete(work);
        }
    }

    private void build(Set<Format> formats, Stage stage) throws IOException {
        Files.createDirectories(stage.results());
        Sbom jars = Home.assemble(base, recipe, stage.home());
        if (formats.contains(Format.TARBALL)) describe(tarball(stage, ""), jars);
        if (formats.equals(Set.of(Format.TARBALL))) return;

        notes.accept("linking a Java runtime");
        Sbom sbom = jars.with(List.of(JavaRuntime.link(stage.runtime())));
        sbom.write(stage.home().resolve(Sbom.FILE));
        if (formats.contains(Format.WITH_RUNTIME)) {
            describe(
                    tarball(stage, "-linux-" + JavaRuntime.architecture() + "-with-runtime"), sbom);
        }
        if (Stream.of(Format.IMAGE, Format.DEB, Format.RPM).noneMatch(formats::contains)) return;

        JavaRuntime.pin(stage.runtime());
        List<Component> system = BaseSystem.copy(stage.runtime(), stage.root());
        Caches.record(stage, notes);
        if (formats.contains(Format.IMAGE)) describe(Image.write(stage), sbom.with(system));
        if (formats.contains(Format.DEB)) describe(Packages.deb(stage), sbom);
        if (formats.contains(Format.RPM)) describe(Packages.rpm(stage), sbom);
    }

    private static Path tarball(Stage stage, String suffix) throws IOException {
        Path file = stage.results().resolve(stage.release() + suffix + ".tar.gz");
        Trees.normalize(stage.home());
        // The S keeps the targets of symbolic links as they are.
        String rename = "--transform=s,^\\.," + stage.release() + ",S";
        Tools.tar(file, stage.home(), "--use-compress-program=gzip -n", rename, ".");
        return file;
    }

    private static void describe(Path result, Sbom sbom) throws IOException {
        sbom.write(result.resolveSibling(result.getFileName() + ".cdx.json"));
    }

    private void publish(Path results, Path into) throws IOException {
        List<String> sums = new ArrayList<>();
        for (Path result : Trees.list(results)) {
            Path target = into.resolve(result.getFileName());
            sums.add(Trees.sha256(result) + "  " + result.getFileName());
            Files.move(result, target, StandardCopyOption.REPLACE_EXISTING);
            notes.accept("made " + target);
        }
        Files.write(into.resolve("SHA256SUMS"), sums);
    }
}
