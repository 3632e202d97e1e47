package io.quorate.embedded;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/** The flags and plugins of each member of an embedded server or cluster. Immutable. */
public final class EmbeddedOptions {
    /** etcd's defaults, and the plugins of the standard distribution. */
    public static final EmbeddedOptions DEFAULT = new EmbeddedOptions(List.of(), List.of());

    private static final Set<String> ASSIGNED_FLAGS =
            Set.of(
                    "name",
                    "data-dir",
                    "listen-client-urls",
                    "listen-peer-urls",
                    "initial-advertise-peer-urls",
                    "initial-cluster");

    private final List<String> flags;
    private final List<List<Path>> plugins;

    private EmbeddedOptions(List<String> flags, List<List<Path>> plugins) {
        this.flags = flags;
        this.plugins = plugins;
    }

    /**
     * Returns a copy with a flag of {@code bin/etcd}, which is validated when a server starts. With
     * {@code cert-file} or {@code auto-tls}, the client URLs use {@code https}, and likewise for
     * peers.
     *
     * @param flag the name without leading dashes, such as {@code max-txn-ops}
     * @param value an object whose {@code toString} has the flag's syntax
     * @throws IllegalArgumentException for a flag that sets a member's name, directory or ports
     */
    public EmbeddedOptions with(String flag, Object value) {
        if (ASSIGNED_FLAGS.contains(flag)) {
            throw new IllegalArgumentException(
                    "the embedded server assigns --" + flag + "; remove it, or use QuorateServer");
        }
        return new EmbeddedOptions(
                append(flags, "--" + flag + "=" + Objects.requireNonNull(value, flag)), plugins);
    }

    /**
     * Returns a copy with a plugin installed, which a flag can then select. As in {@code bin/etcd},
     * it gets a separate class loader, so it shares no static state with the test. Replaces {@code
     * plugins-dir}.
     *
     * @param classPath the jars or class directories of the plugin and its libraries; one must
     *     declare a provider in {@code META-INF/services} or in its module descriptor
     */
    public EmbeddedOptions withPlugin(Path... classPath) {
        List<Path> plugin = Stream.of(classPath).distinct().toList();
        return plugins.contains(plugin)
                ? this
                : new EmbeddedOptions(flags, append(plugins, plugin));
    }

    /**
     * Like {@link #withPlugin(Path...)}, for the jars or directories that contain these classes.
     */
    public EmbeddedOptions withPlugin(Class<?>... classes) {
        return withPlugin(
                Stream.of(classes)
                        .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                        .map(location -> Path.of(URI.create(location.toString())))
                        .toArray(Path[]::new));
    }

    private static <T> List<T> append(List<T> list, T element) {
        return Stream.concat(list.stream(), Stream.of(element)).toList();
    }

    /** Returns the URL scheme for the TLS flags that begin with a prefix. */
    String scheme(String prefix) {
        String tlsFlag = "--" + prefix + "(cert-file=.+|auto-tls=(?i:true|t|1))";
        return flags.stream().anyMatch(flag -> flag.matches(tlsFlag)) ? "https" : "http";
    }

    /** Copies the plugins to an empty directory, and returns the flags of a member. */
    List<String> install(Path pluginsDir) {
        try {
            for (List<Path> plugin : plugins) {
                Path directory = Files.createTempDirectory(pluginsDir, "plugin");
                for (Path entry : plugin) {
                    if (Files.isDirectory(entry)) {
                        pack(entry, directory.resolve("classes" + plugin.indexOf(entry) + ".jar"));
                    } else {
                        Files.copy(entry, directory.resolve(entry.getFileName()));
                    }
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot install a plugin: " + e, e);
        }
        return plugins.isEmpty() ? flags : append(flags, "--plugins-dir=" + pluginsDir);
    }

    private static void pack(Path classes, Path jar) throws IOException {
        try (var zip = FileSystems.newFileSystem(jar, Map.of("create", true));
                Stream<Path> files = Files.walk(classes)) {
            for (Path file : files.skip(1).toList()) {
                Files.copy(file, zip.getPath(classes.relativize(file).toString()));
            }
        }
    }
}
