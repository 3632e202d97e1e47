package io.quorate.embedded;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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

    private final List<Map.Entry<String, Object>> flags;
    private final List<List<Path>> plugins;

    private EmbeddedOptions(List<Map.Entry<String, Object>> flags, List<List<Path>> plugins) {
        this.flags = flags;
        this.plugins = plugins;
    }

    /**
     * Returns a copy with a flag of {@code bin/etcd}, which is validated when a server starts. With
     * {@code cert-file} or {@code auto-tls}, the client URLs use {@code https}, and likewise for
     * peers.
     *
     * @param flag the name without leading dashes, such as {@code max-txn-ops}
     * @param value the text that would follow the flag on a command line
     * @throws IllegalArgumentException for a flag that sets a member's name, directory or ports
     */
    public EmbeddedOptions with(String flag, String value) {
        return withValue(flag, value);
    }

    /** Like {@link #with(String, String)}, for a number in the flag's own unit. */
    public EmbeddedOptions with(String flag, long value) {
        return with(flag, Long.toString(value));
    }

    /** Like {@link #with(String, String)}, for {@code true} or {@code false}. */
    public EmbeddedOptions with(String flag, boolean value) {
        return with(flag, Boolean.toString(value));
    }

    /**
     * Like {@link #with(String, String)}, for a duration. If the flag takes a number of
     * milliseconds or seconds, as {@code election-timeout} does, the value is converted and must be
     * a whole number of that unit.
     */
    public EmbeddedOptions with(String flag, Duration value) {
        return withValue(flag, value);
    }

    /** Like {@link #with(String, String)}, for a path of the default file system. */
    public EmbeddedOptions with(String flag, Path value) {
        return withValue(flag, value);
    }

    /**
     * Like {@link #with(String, String)}, for a list. The elements are joined with commas, and must
     * not contain any. A flag for plugin settings, such as {@code storage-setting}, is repeated for
     * each element instead.
     */
    public EmbeddedOptions with(String flag, List<String> values) {
        return withValue(flag, List.copyOf(values));
    }

    /** Keeps the value as it is, because only the server knows the syntax of each flag. */
    private EmbeddedOptions withValue(String flag, Object value) {
        if (ASSIGNED_FLAGS.contains(flag)) {
            throw new IllegalArgumentException(
                    "the embedded server assigns --" + flag + "; remove it, or use QuorateServer");
        }
        return new EmbeddedOptions(
                append(flags, Map.entry(flag, Objects.requireNonNull(value, flag))), plugins);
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
        String tlsFlag = prefix + "(cert-file=.+|auto-tls=(?i:true|t|1))";
        boolean secure =
                flags.stream()
                        .anyMatch(flag -> (flag.getKey() + "=" + flag.getValue()).matches(tlsFlag));
        return secure ? "https" : "http";
    }

    /** Copies the plugins to an empty directory, and returns the flags of a member. */
    List<Map.Entry<String, Object>> install(Path pluginsDir) {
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
        return plugins.isEmpty() ? flags : append(flags, Map.entry("plugins-dir", pluginsDir));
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
