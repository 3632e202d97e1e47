package io.quorate.plugins;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.DurableFiles;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.plugin.PluginRegistry.PluginInfo;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The plugin directory, which has one subdirectory per plugin.
 *
 * <p>Each install or removal takes effect with one atomic rename, so a plugin is never partially
 * visible, even after a crash. Staging directories have names that start with a dot, which the
 * server ignores. Files left behind by an interrupted operation are deleted by the next operation.
 */
final class PluginDirectory {
    private static final String INSTALL_STAGING_DIRECTORY = ".coming";
    private static final String REMOVAL_STAGING_DIRECTORY = ".going";
    private static final Set<PosixFilePermission> DIRECTORY_MODE =
            PosixFilePermissions.fromString("rwxr-xr-x");
    private static final Set<PosixFilePermission> FILE_MODE =
            PosixFilePermissions.fromString("rw-r--r--");

    private final Path directory;

    PluginDirectory(Path directory) {
        this.directory = directory.toAbsolutePath().normalize();
    }

    /**
     * The result of an installation.
     *
     * @param shadowedJars the jars with classes that the server's copies replace
     */
    record InstallResult(Path path, List<PluginInfo> plugins, List<String> shadowedJars) {}

    /** Returns the names of the plugin subdirectories, sorted. */
    List<String> pluginNames() throws IOException {
        if (!Files.isDirectory(directory)) return List.of();
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.filter(Files::isDirectory)
                    .map(entry -> entry.getFileName().toString())
                    .filter(name -> !name.startsWith("."))
                    .sorted()
                    .toList();
        }
    }

    /**
     * Fetches a plugin, checks that this server can load it, and then moves it into place.
     *
     * @param nameOrEmpty the name of the subdirectory; empty to use the plugin's name
     * @throws IOException if the plugin cannot be fetched, fails verification or is already
     *     installed
     * @throws ConfigException if the jars are not a valid plugin for this server
     */
    InstallResult install(PluginSource source, String nameOrEmpty) throws IOException {
        createReadableDirectories(directory);
        try (Transaction transaction = new Transaction()) {
            Path stagingDirectory =
                    Files.createDirectories(transaction.installStaging().resolve("plugin"));
            source.fetch(stagingDirectory);
            JarSignatures.verify(stagingDirectory);
            PluginRegistry staged =
                    loadStaged(transaction.installStaging(), stagingDirectory, source);
            List<PluginInfo> plugins =
                    staged.list().stream()
                            .filter(plugin ->
                                    Path.of(plugin.location()).startsWith(stagingDirectory))
                            .toList();
            if (plugins.isEmpty()) {
                throw new IOException(
                        source.location()
                                + " contains no jar; give the plugin's jar, or the directory or ZIP file with its jars");
            }
            String name = nameOrEmpty.isEmpty() ? plugins.getFirst().name() : nameOrEmpty;
            Path target = resolve(name);
            if (Files.exists(target)) {
                throw new IOException(
                        target + " already exists; run etcd plugins remove " + name + " first");
            }
            rejectDuplicates(plugins);
            Checksums.write(stagingDirectory);
            makeReadable(stagingDirectory);
            DurableFiles.publish(stagingDirectory, target);
            return new InstallResult(target, plugins, staged.shadowedJars());
        }
    }

    private static void createReadableDirectories(Path path) throws IOException {
        if (Files.isDirectory(path)) return;
        createReadableDirectories(requireNonNull(path.getParent()));
        DurableFiles.createDirectories(path);
        Files.setPosixFilePermissions(path, DIRECTORY_MODE);
    }

    /** Overrides the umask and the modes of the source, because a member runs as another user. */
    private static void makeReadable(Path plugin) throws IOException {
        try (Stream<Path> tree = Files.walk(plugin)) {
            for (Path path : tree.toList()) {
                Files.setPosixFilePermissions(
                        path, Files.isDirectory(path) ? DIRECTORY_MODE : FILE_MODE);
            }
        }
    }

    /** Loads the staged jars. Errors do not name the staging directory, which is then deleted. */
    private static PluginRegistry loadStaged(
            Path root, Path stagingDirectory, PluginSource source) {
        try {
            return PluginRegistry.load(Optional.of(root));
        } catch (ConfigException e) {
            throw new ConfigException(
                    String.valueOf(e.getMessage())
                            .replace(stagingDirectory + "/", "")
                            .replace(stagingDirectory.toString(), source.location()),
                    e);
        }
    }

    private void rejectDuplicates(List<PluginInfo> plugins) throws IOException {
        for (PluginInfo installedPlugin : PluginRegistry.load(Optional.of(directory)).list()) {
            for (PluginInfo plugin : plugins) {
                boolean sameKind = baseKind(plugin).equals(baseKind(installedPlugin));
                if (!sameKind || !plugin.name().equals(installedPlugin.name())) continue;
                throw new IOException(
                        "a %s plugin \"%s\" is already installed in %s; remove it first"
                                .formatted(
                                        baseKind(installedPlugin),
                                        installedPlugin.name(),
                                        installedPlugin.location()));
            }
        }
    }

    /** Returns the kind without the {@code (log, state)} suffix of storage plugins. */
    private static String baseKind(PluginInfo plugin) {
        return plugin.kind().replaceAll(" .*", "");
    }

    /**
     * Removes a plugin.
     *
     * @throws IOException if it is not installed or cannot be removed
     */
    void remove(String name) throws IOException {
        Path path = requireExisting(name);
        try (Transaction transaction = new Transaction()) {
            Files.move(
                    path,
                    transaction.removalStaging().resolve(name),
                    StandardCopyOption.ATOMIC_MOVE);
            DurableFiles.syncDirectory(directory);
        }
    }

    /**
     * Verifies the checksums and signatures of a plugin.
     *
     * @throws IOException if files differ from what was installed; the message names them
     */
    void verify(String name) throws IOException {
        Path path = requireExisting(name);
        Checksums.verify(path);
        JarSignatures.verify(path);
    }

    private Path requireExisting(String name) throws IOException {
        Path path = resolve(name);
        if (Files.isDirectory(path)) return path;
        throw new IOException(
                "no plugin found in "
                        + path
                        + "; installed plugins: "
                        + String.join(", ", pluginNames()));
    }

    private Path resolve(String name) throws IOException {
        if (name.matches("[A-Za-z0-9][A-Za-z0-9._-]*")) return directory.resolve(name);
        throw new IOException(
                "invalid directory name \"" + name + "\"; use letters, digits and dashes");
    }

    /**
     * Holds the file lock that serializes operations across processes, and owns the staging
     * directories.
     */
    private final class Transaction implements AutoCloseable {
        private final FileChannel lockChannel;
        private final FileLock lock;

        Transaction() throws IOException {
            lockChannel =
                    FileChannel.open(
                            directory.resolve(".lock"),
                            StandardOpenOption.CREATE,
                            StandardOpenOption.WRITE);
            lock = lockChannel.lock();
            deleteStagingDirectories();
            Files.createDirectory(installStaging());
            Files.createDirectory(removalStaging());
        }

        Path installStaging() {
            return directory.resolve(INSTALL_STAGING_DIRECTORY);
        }

        Path removalStaging() {
            return directory.resolve(REMOVAL_STAGING_DIRECTORY);
        }

        private void deleteStagingDirectories() throws IOException {
            DurableFiles.deleteTree(installStaging());
            DurableFiles.deleteTree(removalStaging());
        }

        @Override
        public void close() throws IOException {
            try {
                deleteStagingDirectories();
            } finally {
                lock.release();
                lockChannel.close();
            }
        }
    }
}
