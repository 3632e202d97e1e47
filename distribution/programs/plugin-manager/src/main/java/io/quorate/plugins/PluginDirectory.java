package io.quorate.plugins;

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
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The directory with a folder for each plugin. A plugin comes and goes by one rename, so whoever
 * looks finds it whole or not at all, whenever the process or the machine stops. What is on its way
 * has a name that begins with a dot, which the server does not look at; the next change clears away
 * what an aborted one left.
 */
final class PluginDirectory {
    private static final String INSTALL_STAGING = ".coming";
    private static final String REMOVAL_STAGING = ".going";

    private final Path directory;

    PluginDirectory(Path directory) {
        this.directory = directory.toAbsolutePath().normalize();
    }

    /**
     * What an installation brought.
     *
     * @param signers of its jars; empty when none is signed
     */
    record Installed(Path path, List<PluginInfo> plugins, Set<String> signers) {}

    /** Names of the folders of plugins. */
    List<String> names() throws IOException {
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
     * Fetches a plugin, tries it on this server, and only then puts it in its place.
     *
     * @param nameOrEmpty of its folder; empty for the plugin's own
     * @throws IOException when it cannot be fetched, or something is not sound
     * @throws io.quorate.api.http.server.ConfigException for jars that are no plugin for this
     *     server
     */
    Installed install(PluginSource source, String nameOrEmpty) throws IOException {
        DurableFiles.createDirectories(directory);
        try (Transaction transaction = new Transaction()) {
            Path stage = Files.createDirectories(transaction.installStaging().resolve("plugin"));
            source.fetch(stage);
            Set<String> signers = JarSignatures.verify(stage);
            List<PluginInfo> plugins = stagedPlugins(transaction.installStaging(), stage);
            String name = nameOrEmpty.isEmpty() ? plugins.getFirst().name() : nameOrEmpty;
            Path target = resolve(name);
            if (Files.exists(target)) {
                throw new IOException(
                        target + " is there already; etcd plugins remove " + name + " first");
            }
            rejectDuplicates(plugins);
            Checksums.write(stage);
            DurableFiles.publish(stage, target);
            return new Installed(target, plugins, signers);
        }
    }

    /** What the stage has beyond the server's own plugins; the registry refuses what is unfit. */
    private static List<PluginInfo> stagedPlugins(Path root, Path stage) {
        return PluginRegistry.load(Optional.of(root)).list().stream()
                .filter(plugin -> Path.of(plugin.location()).startsWith(stage))
                .toList();
    }

    private void rejectDuplicates(List<PluginInfo> plugins) throws IOException {
        for (PluginInfo installed : PluginRegistry.load(Optional.of(directory)).list()) {
            for (PluginInfo plugin : plugins) {
                boolean sameKind = kind(plugin).equals(kind(installed));
                if (!sameKind || !plugin.name().equals(installed.name())) continue;
                throw new IOException(
                        "a %s plugin \"%s\" is there already, in %s; remove it first"
                                .formatted(
                                        kind(installed), installed.name(), installed.location()));
            }
        }
    }

    /** Without the halves that a storage plugin holds. */
    private static String kind(PluginInfo plugin) {
        return plugin.kind().replaceAll(" .*", "");
    }

    /**
     * @throws IOException when there is no such folder, or it cannot be removed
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
     * @throws IOException when files differ from what was installed; the message names them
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
                "no plugin is in " + path + "; installed are: " + String.join(", ", names()));
    }

    private Path resolve(String name) throws IOException {
        if (name.matches("[A-Za-z0-9][A-Za-z0-9._-]*")) return directory.resolve(name);
        throw new IOException(
                "\"" + name + "\" is no name for a folder; use letters, digits and dashes");
    }

    /** One change at a time, also among processes. */
    private final class Transaction implements AutoCloseable {
        private final FileChannel file;
        private final FileLock lock;

        Transaction() throws IOException {
            file =
                    FileChannel.open(
                            directory.resolve(".lock"),
                            StandardOpenOption.CREATE,
                            StandardOpenOption.WRITE);
            lock = file.lock();
            clear();
            Files.createDirectory(installStaging());
            Files.createDirectory(removalStaging());
        }

        Path installStaging() {
            return directory.resolve(INSTALL_STAGING);
        }

        Path removalStaging() {
            return directory.resolve(REMOVAL_STAGING);
        }

        private void clear() throws IOException {
            DurableFiles.deleteTree(installStaging());
            DurableFiles.deleteTree(removalStaging());
        }

        @Override
        public void close() throws IOException {
            try {
                clear();
            } finally {
                lock.release();
                file.close();
            }
        }
    }
}
