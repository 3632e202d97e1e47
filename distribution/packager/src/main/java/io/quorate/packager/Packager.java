package io.quorate.packager;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.quorate.api.text.DurableFiles;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Makes the formats of one distribution. They all come from one folder that grows: jars and
 * plugins, then the Java runtime, then the start-up caches. Results appear when all are made, each
 * atomically, and {@code SHA256SUMS} last: where it exists, the files that it lists are complete.
 */
final class Packager {
    private static final String WORK_PREFIX = ".pack";
    private static final String WORK_LOCK = ".lock";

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
        DurableFiles.createDirectories(into);
        deleteAbandonedWork(into);
        Path work = Files.createTempDirectory(into.toRealPath(), WORK_PREFIX);
        try (FileChannel lock = FileChannel.open(work.resolve(WORK_LOCK), CREATE, WRITE)) {
            lock.lock();
            Stage stage = new Stage(recipe, work);
            build(formats, stage);
            publish(stage.results(), into);
        } finally {
            DurableFiles.deleteTree(work);
        }
    }

    /** Deletes the work directories of killed runs. A live run holds the lock of its own. */
    private static void deleteAbandonedWork(Path into) throws IOException {
        for (Path work : Trees.list(into)) {
            if (!work.getFileName().toString().matches(Pattern.quote(WORK_PREFIX) + "[0-9]+")) {
                continue;
            }
            try (FileChannel lock = FileChannel.open(work.resolve(WORK_LOCK), CREATE, WRITE)) {
                if (lock.tryLock() != null) DurableFiles.deleteTree(work);
            }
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
        Path sumsFile = into.resolve("SHA256SUMS");
        if (Files.deleteIfExists(sumsFile)) DurableFiles.syncDirectory(into);
        StringBuilder sums = new StringBuilder();
        for (Path result : Trees.list(results)) {
            Path target = into.resolve(result.getFileName());
            sums.append(Trees.sha256(result) + "  " + result.getFileName() + "\n");
            DurableFiles.publish(result, target);
            notes.accept("made " + target);
        }
        DurableFiles.write(sumsFile, sums.toString().getBytes(StandardCharsets.UTF_8));
    }
}
