package io.quorate.plugins;

import io.quorate.api.text.DurableFiles;
import io.quorate.engine.server.PluginRegistry;
import io.quorate.engine.server.PluginRegistry.Listed;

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
final class PluginFolders {
    private static final String COMING = ".coming";
    private static final String GOING = ".going";

    private final Path directory;

    PluginFolders(Path directory) {
        this.directory = directory.toAbsolutePath().normalize();
    }

    /**
     * What an installation brought.
     *
     * @param signers of its jars; empty when none is signed
     */
    record Installed(Path folder, List<Listed> plugins, Set<String> signers) {}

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
     * @throws io.quorate.api.listener.ConfigException for jars that are no plugin for this server
     */
    Installed install(Source source, String nameOrEmpty) throws IOException {
        DurableFiles.createDirectories(directory);
        try (Change change = new Change()) {
            Path stage = Files.createDirectories(change.coming().resolve("plugin"));
            source.fetch(stage);
            Set<String> signers = Signatures.check(stage);
            List<Listed> plugins = fresh(change.coming(), stage);
            String name = nameOrEmpty.isEmpty() ? plugins.getFirst().name() : nameOrEmpty;
            Path target = folder(name);
            if (Files.exists(target)) {
                throw new IOException(
                        target + " is there already; etcd plugins remove " + name + " first");
            }
            refuseTwins(plugins);
            Checksums.write(stage);
            DurableFiles.publish(stage, target);
            return new Installed(target, plugins, signers);
        }
    }

    /** What the stage has beyond the server's own plugins; the registry refuses what is unfit. */
    private static List<Listed> fresh(Path root, Path stage) {
        return PluginRegistry.load(Optional.of(root)).listed().stream()
                .filter(plugin -> Path.of(plugin.location()).startsWith(stage))
                .toList();
    }

    private void refuseTwins(List<Listed> plugins) throws IOException {
        for (Listed there : PluginRegistry.load(Optional.of(directory)).listed()) {
            for (Listed plugin : plugins) {
                boolean kind = kind(plugin).equals(kind(there));
                if (!kind || !plugin.name().equals(there.name())) continue;
                throw new IOException(
                        "a %s plugin \"%s\" is there already, in %s; remove it first"
                                .formatted(kind(there), there.name(), there.location()));
            }
        }
    }

    /** Without the halves that a storage plugin holds. */
    private static String kind(Listed plugin) {
        return plugin.kind().replaceAll(" .*", "");
    }

    /**
     * @throws IOException when there is no such folder, or it cannot be removed
     */
    void remove(String name) throws IOException {
        Path folder = existing(name);
        try (Change change = new Change()) {
            Files.move(folder, change.going().resolve(name), StandardCopyOption.ATOMIC_MOVE);
            DurableFiles.syncDirectory(directory);
        }
    }

    /**
     * @throws IOException when files differ from what was installed; the message names them
     */
    void verify(String name) throws IOException {
        Path folder = existing(name);
        Checksums.verify(folder);
        Signatures.check(folder);
    }

    private Path existing(String name) throws IOException {
        Path folder = folder(name);
        if (Files.isDirectory(folder)) return folder;
        throw new IOException(
                "no plugin is in " + folder + "; installed are: " + String.join(", ", names()));
    }

    private Path folder(String name) throws IOException {
        if (name.matches("[A-Za-z0-9][A-Za-z0-9._-]*")) return directory.resolve(name);
        throw new IOException(
                "\"" + name + "\" is no name for a folder; use letters, digits and dashes");
    }

    /** One change at a time, also among processes. */
    private final class Change implements AutoCloseable {
        private final FileChannel file;
        private final FileLock lock;

        Change() throws IOException {
            file =
                    FileChannel.open(
                            directory.resolve(".lock"),
                            StandardOpenOption.CREATE,
                            StandardOpenOption.WRITE);
            lock = file.lock();
            clear();
            Files.createDirectory(coming());
            Files.createDirectory(going());
        }

        Path coming() {
            return directory.resolve(COMING);
        }

        Path going() {
            return directory.resolve(GOING);
        }

        private void clear() throws IOException {
            DurableFiles.deleteTree(coming());
            DurableFiles.deleteTree(going());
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
