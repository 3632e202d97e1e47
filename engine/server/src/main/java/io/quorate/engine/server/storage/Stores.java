package io.quorate.engine.server.storage;

import io.quorate.api.common.LogFields;
import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.node.membership.FirstStartValidator;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.plugin.PluginRegistry.StoragePlugin;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.NioFileIo;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Part;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;

/** The two halves of a member's storage, open, and what their plugins get from the server. */
public final class Stores implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.server");
    private static final Duration LOCK_RETRY_INTERVAL = Duration.ofMillis(100);
    private static final Duration LOCK_WARNING = Duration.ofSeconds(10);
    private static final long CLOSE_TIMEOUT_SECONDS = 60;

    private final RaftLog log;
    private final StateStore state;
    private final ExecutorService background;

    private Stores(RaftLog log, StateStore state, ExecutorService background) {
        this.log = log;
        this.state = state;
        this.background = background;
    }

    /**
     * Opens both halves, side by side, and waits for a directory that another process still holds
     * (DD-08).
     *
     * <p>A new state is created only after the log is open and known to be unused. Therefore no
     * crash leaves a state without a log, or a used log without a state, and both are rejected.
     *
     * @param timings receives what backends time
     * @param failures receives what backends find outside a call
     * @throws ConfigException for a plugin that is not there, a setting that it refuses, and its
     *     faults
     * @throws StorageException for a directory that cannot be opened; nothing stays open then
     */
    public static Stores open(
            ServerConfig.Storage config,
            DataDirectory directory,
            PluginRegistry plugins,
            ObjLongConsumer<StorageEnv.Timing> timings,
            Consumer<StorageException> failures) {
        StoragePlugin logPlugin = plugins.find(config.log(), Part.LOG);
        StoragePlugin statePlugin = plugins.find(config.state(), Part.STATE);
        rejectUnusedSettings(config, plugins);
        checkVolatile(logPlugin, Part.LOG, directory.log());
        checkVolatile(statePlugin, Part.STATE, directory.state());
        boolean newState = isMissing(statePlugin, directory.state());
        boolean hasState = !DataDirectory.contents(directory.state()).isEmpty();
        if (hasState && isMissing(logPlugin, directory.log())) {
            throw missingPart(Part.LOG, directory.log(), directory.state());
        }
        directory.create();
        ExecutorService background =
                Executors.newCachedThreadPool(
                        Thread.ofPlatform().daemon().name("storage-background-", 0).factory());
        Env logEnv =
                new Env(
                        directory.log(),
                        settings(config, logPlugin, Part.LOG),
                        background,
                        timings,
                        failures);
        Env stateEnv =
                new Env(
                        directory.state(),
                        settings(config, statePlugin, Part.STATE),
                        background,
                        timings,
                        failures);
        CompletableFuture<Void> mayOpenState = new CompletableFuture<>();
        CompletableFuture<StateStore> state =
                mayOpenState.thenApplyAsync(
                        _ ->
                                openWhenUnlocked(
                                        directory.state(), () -> statePlugin.openState(stateEnv)),
                        background);
        if (!newState) mayOpenState.complete(null);
        RaftLog log;
        try {
            log = openWhenUnlocked(directory.log(), () -> logPlugin.openLog(logEnv));
            if (newState) requireUnusedLog(log, statePlugin, directory);
            mayOpenState.complete(null);
        } catch (RuntimeException | Error e) {
            mayOpenState.completeExceptionally(e);
            state.handle((store, failure) -> close(store)).join();
            background.shutdown();
            throw e;
        }
        try {
            Stores stores = new Stores(log, state.join(), background);
            logOpened(logPlugin, Part.LOG, directory.log());
            logOpened(statePlugin, Part.STATE, directory.state());
            return stores;
        } catch (CompletionException e) {
            log.close();
            background.shutdown();
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }

    /** Returns whether a durable plugin has no stamp in its directory. */
    private static boolean isMissing(StoragePlugin plugin, Path directory) {
        try {
            return plugin.provider().capabilities().durable()
                    && FormatMarker.find(new NioFileIo(), directory).isEmpty();
        } catch (IOException e) {
            throw StorageException.of("cannot read the stamp of " + directory, e);
        }
    }

    /** Closes the log and throws if it has been used although there is no state. */
    private static void requireUnusedLog(
            RaftLog log, StoragePlugin statePlugin, DataDirectory directory) {
        if (log.lastIndex() == 0 && log.hardState().equals(HardState.EMPTY)) return;
        // Another process may have created the state while this one waited for the log's lock.
        if (!isMissing(statePlugin, directory.state())) return;
        log.close();
        throw missingPart(Part.STATE, directory.state(), directory.log());
    }

    private static StorageException missingPart(Part part, Path missing, Path other) {
        return new StorageException.CorruptionException(
                ("the %s of this member is missing: %s has no STAMP file, but %s has data; check"
                                + " --data-dir and --wal-dir and that their volumes are mounted, or"
                                + " restore this member from its peers or from a backup")
                        .formatted(part == Part.LOG ? "Raft log" : "state", missing, other),
                null);
    }

    public RaftLog log() {
        return log;
    }

    /** Whether nothing was ever written but, perhaps, whose log it is. */
    public boolean isUninitialized() {
        return FirstStartValidator.isPending(log, state.applied());
    }

    public StateStore state() {
        return state;
    }

    /** Closes log and state too, whether somebody has done so or not. */
    public void closeAll() {
        try (state) {
            log.close();
        } finally {
            close();
        }
    }

    /** To be called after log and state have been closed, which is up to the replica. */
    @Override
    public void close() {
        background.shutdown();
        awaitBackground();
    }

    private void awaitBackground() {
        try {
            background.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static boolean close(StateStore store) {
        if (store != null) store.close();
        return store != null;
    }

    /** The settings of a plugin for one half. */
    public static Settings settings(ServerConfig.Storage config, StoragePlugin plugin, Part part) {
        Map<String, String> values = config.settings().getOrDefault(plugin.name(), Map.of());
        return new Settings(
                PluginRegistry.displayName(part) + " " + plugin.name(),
                settingsForPart(values, part));
    }

    /**
     * The settings meant for one half: {@code log.x} and {@code state.x} are for the log and for
     * the state, which know them as {@code x}; others are for both.
     */
    static Map<String, String> settingsForPart(Map<String, String> values, Part part) {
        Map<String, String> result = new TreeMap<>();
        values.forEach((key, value) -> {
            boolean log = key.startsWith("log.");
            boolean state = key.startsWith("state.");
            boolean applies = log ? part == Part.LOG : !state || part == Part.STATE;
            if (applies) {
                result.put(log || state ? key.substring(key.indexOf('.') + 1) : key, value);
            }
        });
        return result;
    }

    /** A setting for a plugin that is not used is a slip, most likely in the plugin's name. */
    private static void rejectUnusedSettings(ServerConfig.Storage config, PluginRegistry plugins) {
        for (String name : config.settings().keySet()) {
            if (name.equals(config.log()) || name.equals(config.state())) continue;
            boolean installed =
                    plugins.storagePlugins().stream().anyMatch(p -> p.name().equals(name));
            throw new ConfigException(
                    "--storage-setting names plugin \""
                            + name
                            + "\", which "
                            + (installed ? "holds neither the log nor the state" : "is not there")
                            + "; the log is in \""
                            + config.log()
                            + "\" and the state in \""
                            + config.state()
                            + "\"");
        }
    }

    /** A plugin that keeps nothing would not even notice the data of another. */
    private static void checkVolatile(StoragePlugin plugin, Part part, Path directory) {
        if (plugin.provider().capabilities().durable()) return;
        if (!DataDirectory.names(directory).isEmpty()) {
            throw new ConfigException(
                    directory
                            + " holds data"
                            + describeWriter(directory)
                            + ", which plugin \""
                            + plugin.name()
                            + "\" cannot read: it keeps nothing when the process ends. Choose the"
                            + " plugin that wrote the data, or another --data-dir");
        }
        LOG.log(
                System.Logger.Level.WARNING,
                "this storage plugin keeps nothing when the process ends; use it for tests only",
                LogFields.of("plugin", plugin.name(), "part", PluginRegistry.displayName(part)));
    }

    /** The plugin that wrote a directory, as far as that tells. */
    private static String describeWriter(Path directory) {
        try {
            return FormatMarker.find(new NioFileIo(), directory)
                    .map(marker -> " of plugin \"" + marker.plugin() + "\"")
                    .orElse("");
        } catch (IOException | StorageException e) {
            return ""; // the data is refused in any case
        }
    }

    private static void logOpened(StoragePlugin plugin, Part part, Path directory) {
        LOG.log(
                System.Logger.Level.INFO,
                "opened " + PluginRegistry.displayName(part),
                LogFields.of(
                        "plugin",
                        plugin.name(),
                        "version",
                        plugin.version(),
                        "location",
                        plugin.location(),
                        "path",
                        directory));
    }

    /**
     * Opens once nobody else holds the directory. An older process of a member often still runs
     * when systemd or an operator starts the next, so this waits, and says for what.
     */
    private static <T> T openWhenUnlocked(Path directory, Supplier<T> opener) {
        long start = System.nanoTime();
        boolean warned = false;
        while (true) {
            try {
                return opener.get();
            } catch (StorageException.LockedException e) {
                if (!warned && System.nanoTime() - start > LOCK_WARNING.toNanos()) {
                    warned = true;
                    LOG.log(
                            System.Logger.Level.WARNING,
                            "db file is flocked by another process, or taking too long",
                            LogFields.of("path", directory, "took", LOCK_WARNING, "error", e));
                }
                sleepBeforeRetry(e);
            }
        }
    }

    private static void sleepBeforeRetry(StorageException.LockedException locked) {
        try {
            Thread.sleep(LOCK_RETRY_INTERVAL);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw locked;
        }
    }

    /** What a plugin gets from the server. */
    public record Env(
            Path directory,
            Settings settings,
            Executor background,
            ObjLongConsumer<Timing> timings,
            Consumer<StorageException> failures)
            implements StorageEnv {
        private static final FileIo FILES = new NioFileIo();

        @Override
        public FileIo io() {
            return FILES;
        }

        @Override
        public void reportFailure(StorageException failure) {
            failures.accept(failure);
        }

        @Override
        public void observe(Timing timing, long nanos) {
            timings.accept(timing, nanos);
        }
    }
}
