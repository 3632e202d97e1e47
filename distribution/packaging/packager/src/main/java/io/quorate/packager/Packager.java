package io.quorate.packager;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.quorate.api.common.DurableFiles;
import io.quorate.api.common.EtcdRelease;
import io.quorate.api.common.Sha256;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Builds the output formats of a distribution from one staging directory, to which it adds jars and
 * plugins, then the Java runtime, then the AOT caches.
 *
 * <p>Artifacts are published only after all are built, each atomically. {@code SHA256SUMS} is
 * written last, so if it exists, the files that it lists are complete.
 */
final class Packager {
    private static final String WORK_DIRECTORY_PREFIX = ".pack";
    private static final String LOCK_FILE_NAME = ".lock";

    private final Path baseInstallation;
    private final Recipe recipe;
    private final Optional<Path> jmods;
    private final Consumer<String> log;

    /**
     * Creates a packager.
     *
     * @param baseInstallation the Quorate installation to start from; not modified
     * @param jmods the JMOD files for the runtime, if not those of the JDK that runs the packager
     * @param log receives progress messages and warnings
     */
    Packager(Path baseInstallation, Recipe recipe, Optional<Path> jmods, Consumer<String> log) {
        this.baseInstallation = baseInstallation;
        this.recipe = recipe;
        this.jmods = jmods;
        this.log = log;
    }

    void pack(Set<PackageFormat> formats, Path outputDirectory) throws IOException {
        DurableFiles.createDirectories(outputDirectory);
        deleteAbandonedWorkDirectories(outputDirectory);
        Path workDirectory =
                Files.createTempDirectory(outputDirectory.toRealPath(), WORK_DIRECTORY_PREFIX);
        try (FileChannel lock =
                FileChannel.open(workDirectory.resolve(LOCK_FILE_NAME), CREATE, WRITE)) {
            lock.lock();
            StagingArea staging = new StagingArea(recipe, workDirectory);
            build(formats, staging);
            publish(staging.artifactsDirectory(), outputDirectory);
        } finally {
            DurableFiles.deleteTree(workDirectory);
        }
    }

    /**
     * Deletes the work directories of killed runs. A running packager holds the lock in its own
     * directory.
     */
    private static void deleteAbandonedWorkDirectories(Path outputDirectory) throws IOException {
        for (Path workDirectory : FileTrees.list(outputDirectory)) {
            if (!workDirectory
                    .getFileName()
                    .toString()
                    .matches(Pattern.quote(WORK_DIRECTORY_PREFIX) + "[0-9]+")) {
                continue;
            }
            try (FileChannel lock =
                    FileChannel.open(workDirectory.resolve(LOCK_FILE_NAME), CREATE, WRITE)) {
                if (lock.tryLock() != null) DurableFiles.deleteTree(workDirectory);
            }
        }
    }

    private void build(Set<PackageFormat> formats, StagingArea staging) throws IOException {
        Files.createDirectories(staging.artifactsDirectory());
        Sbom jarsSbom =
                InstallationAssembler.assemble(baseInstallation, recipe, staging.home(), log);
        if (formats.contains(PackageFormat.TARBALL)) {
            writeSbom(writeInstallation(staging, ""), jarsSbom);
        }
        if (formats.equals(Set.of(PackageFormat.TARBALL))) return;

        log.accept("linking a Java runtime");
        JavaRuntime runtime = JavaRuntime.link(staging.runtime(), jmods, recipe.jdkModules());
        Sbom sbom = jarsSbom.withComponent(runtime.sbomComponent());
        sbom.write(staging.home().resolve(Sbom.FILE_NAME));
        String platform = "-linux-" + runtime.architecture();
        if (formats.contains(PackageFormat.WITH_RUNTIME)) {
            // Other JMOD files may be for a processor that this machine does not have.
            if (jmods.isEmpty()) AotCaches.recordForTarball(staging, log);
            writeSbom(writeInstallation(staging, platform + "-with-runtime"), sbom);
            AotCaches.delete(staging);
        }
        if (formats.contains(PackageFormat.BINARIES)) {
            Path binaries = SelfExtractingCommands.write(staging);
            // Installation scripts derive the name of etcd's archive and of its directory.
            String name = "etcd-v" + EtcdRelease.VERSION + platform;
            writeSbom(writeTarball(staging, binaries, name, ""), sbom);
        }
        if (!formats.contains(PackageFormat.DEB) && !formats.contains(PackageFormat.RPM)) return;

        JavaRuntime.pin(staging.runtime());
        AotCaches.recordForPackages(staging, log);
        if (formats.contains(PackageFormat.DEB)) {
            writeSbom(LinuxPackages.buildDeb(staging, runtime.architecture()), sbom);
        }
        if (formats.contains(PackageFormat.RPM)) writeSbom(LinuxPackages.buildRpm(staging), sbom);
    }

    /** Writes a tarball of the installation, whose top directory has etcd's commands as links. */
    private static Path writeInstallation(StagingArea staging, String suffix) throws IOException {
        Path home = staging.home();
        for (String command : staging.commands()) {
            Files.createSymbolicLink(home.resolve(command), Path.of("bin", command));
        }
        Path file = writeTarball(staging, home, staging.releaseName(), suffix);
        for (String command : staging.commands()) Files.delete(home.resolve(command));
        return file;
    }

    /** Writes {@code name + suffix + ".tar.gz"}, whose top directory is {@code name}. */
    private static Path writeTarball(
            StagingArea staging, Path directory, String name, String suffix) throws IOException {
        Path file = staging.artifactsDirectory().resolve(name + suffix + ".tar.gz");
        FileTrees.normalizeModesAndTimestamps(directory);
        TarArchive.write(file, directory, name);
        return file;
    }

    private static void writeSbom(Path artifact, Sbom sbom) throws IOException {
        sbom.write(artifact.resolveSibling(artifact.getFileName() + ".cdx.json"));
    }

    private void publish(Path artifacts, Path outputDirectory) throws IOException {
        Path checksumFile = outputDirectory.resolve("SHA256SUMS");
        if (Files.deleteIfExists(checksumFile)) DurableFiles.syncDirectory(outputDirectory);
        StringBuilder checksums = new StringBuilder();
        for (Path artifact : FileTrees.list(artifacts)) {
            Path target = outputDirectory.resolve(artifact.getFileName());
            checksums.append(Sha256.hexOf(artifact) + "  " + artifact.getFileName() + "\n");
            DurableFiles.publish(artifact, target);
            log.accept("wrote " + target);
        }
        DurableFiles.write(
                checksumFile,
                checksums.toString().getBytes(StandardCharsets.UTF_8),
                new FileAttribute<?>[0]);
    }
}
