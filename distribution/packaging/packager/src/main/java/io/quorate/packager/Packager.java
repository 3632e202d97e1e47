package io.quorate.packager;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.quorate.api.common.DurableFiles;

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
 * Builds the output formats of a distribution from one staging directory, to which it adds jars and
 * plugins, then the Java runtime, then the AOT caches.
 *
 * <p>Artifacts are published only after all are built, each atomically. {@code SHA256SUMS} is
 * written last, so if it exists, the files that it lists are complete.
 */
final class Packager {
    private static final String WORK_PREFIX = ".pack";
    private static final String WORK_LOCK = ".lock";

    private final Path base;
    private final Recipe recipe;
    private final Consumer<String> log;

    /**
     * Creates a packager.
     *
     * @param base the Quorate installation to start from; not modified
     * @param log receives progress messages and warnings
     */
    Packager(Path base, Recipe recipe, Consumer<String> log) {
        this.base = base;
        this.recipe = recipe;
        this.log = log;
    }

    void pack(Set<PackageFormat> formats, Path outputDirectory) throws IOException {
        DurableFiles.createDirectories(outputDirectory);
        deleteAbandonedWork(outputDirectory);
        Path workDirectory = Files.createTempDirectory(outputDirectory.toRealPath(), WORK_PREFIX);
        try (FileChannel lock = FileChannel.open(workDirectory.resolve(WORK_LOCK), CREATE, WRITE)) {
            lock.lock();
            StagingArea staging = new StagingArea(recipe, workDirectory);
            build(formats, staging);
            publish(staging.artifacts(), outputDirectory);
        } finally {
            DurableFiles.deleteTree(workDirectory);
        }
    }

    /**
     * Deletes the work directories of killed runs. A running packager holds the lock in its own
     * directory.
     */
    private static void deleteAbandonedWork(Path outputDirectory) throws IOException {
        for (Path workDirectory : FileTrees.list(outputDirectory)) {
            if (!workDirectory
                    .getFileName()
                    .toString()
                    .matches(Pattern.quote(WORK_PREFIX) + "[0-9]+")) {
                continue;
            }
            try (FileChannel lock =
                    FileChannel.open(workDirectory.resolve(WORK_LOCK), CREATE, WRITE)) {
                if (lock.tryLock() != null) DurableFiles.deleteTree(workDirectory);
            }
        }
    }

    private void build(Set<PackageFormat> formats, StagingArea staging) throws IOException {
        Files.createDirectories(staging.artifacts());
        Sbom jarsSbom = InstallationAssembler.assemble(base, recipe, staging.home());
        if (formats.contains(PackageFormat.TARBALL)) writeSbom(writeTarball(staging, ""), jarsSbom);
        if (formats.equals(Set.of(PackageFormat.TARBALL))) return;

        log.accept("linking a Java runtime");
        Sbom sbom = jarsSbom.with(List.of(JavaRuntime.link(staging.runtime())));
        sbom.write(staging.home().resolve(Sbom.FILE));
        if (formats.contains(PackageFormat.WITH_RUNTIME)) {
            writeSbom(
                    writeTarball(staging, "-linux-" + JavaRuntime.architecture() + "-with-runtime"),
                    sbom);
        }
        if (Stream.of(PackageFormat.IMAGE, PackageFormat.DEB, PackageFormat.RPM)
                .noneMatch(formats::contains)) return;

        JavaRuntime.pin(staging.runtime());
        List<SbomComponent> systemComponents =
                BaseFilesystem.copy(staging.runtime(), staging.root());
        AotCaches.record(staging, log);
        if (formats.contains(PackageFormat.IMAGE)) {
            writeSbom(ContainerImage.write(staging), sbom.with(systemComponents));
        }
        if (formats.contains(PackageFormat.DEB)) writeSbom(LinuxPackages.buildDeb(staging), sbom);
        if (formats.contains(PackageFormat.RPM)) writeSbom(LinuxPackages.buildRpm(staging), sbom);
    }

    private static Path writeTarball(StagingArea staging, String suffix) throws IOException {
        Path file = staging.artifacts().resolve(staging.releaseName() + suffix + ".tar.gz");
        FileTrees.normalize(staging.home());
        // The S flag leaves the targets of symbolic links unchanged.
        String transform = "--transform=s,^\\.," + staging.releaseName() + ",S";
        ExternalTools.tar(file, staging.home(), "--use-compress-program=gzip -n", transform, ".");
        return file;
    }

    private static void writeSbom(Path artifact, Sbom sbom) throws IOException {
        sbom.write(artifact.resolveSibling(artifact.getFileName() + ".cdx.json"));
    }

    private void publish(Path artifacts, Path outputDirectory) throws IOException {
        Path sumsFile = outputDirectory.resolve("SHA256SUMS");
        if (Files.deleteIfExists(sumsFile)) DurableFiles.syncDirectory(outputDirectory);
        StringBuilder sums = new StringBuilder();
        for (Path artifact : FileTrees.list(artifacts)) {
            Path target = outputDirectory.resolve(artifact.getFileName());
            sums.append(FileTrees.sha256(artifact) + "  " + artifact.getFileName() + "\n");
            DurableFiles.publish(artifact, target);
            log.accept("wrote " + target);
        }
        DurableFiles.write(sumsFile, sums.toString().getBytes(StandardCharsets.UTF_8));
    }
}
