package io.quorate.engine.server.storage;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.Watchdog;
import io.quorate.engine.node.membership.FirstStartValidator;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.DeclaredSettings;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.plugin.PluginRegistry.StoragePlugin;
import io.quorate.engine.server.plugin.StorageName;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Capabilities;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.toolkit.NioFileIo;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;

/** The open Raft log and state store of a member, and the environment that their plugins run in. */
public final class Stores implements AutoCloseable {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");
    private static final Duration LOCK_RETRY_INTERVAL = Duration.ofMillis(100);
    private static final Duration LOCK_WARNING_THRESHOLD = Duration.ofSeconds(10);
    private static final long CLOSE_TIMEOUT_SECONDS = 60;

    private final RaftLog log;
    private final StateStore state;
    private final StoragePlugin logPlugin;
    private final StoragePlugin statePlugin;
    private final ExecutorService background;

    private Stores(
            RaftLog log,
            StateStore state,
            StoragePlugin logPlugin,
            StoragePlugin statePlugin,
            ExecutorService background) {
        this.log = log;
        this.state = state;
        this.logPlugin = logPlugin;
        this.statePlugin = statePlugin;
        this.background = background;
    }

    /**
     * Opens the log and the state store concurrently, waiting if another process still locks a
     * directory.
     *
     * <p>A new state store is created only after the log is open and known to be unused. No crash
     * can therefore leave a state store without a log, or a used log without a state store, and
     * both cases are rejected.
     *
     * @param storageBytes the memory of the two plugins together
     * @param timingObserver receives latencies measured by the backends
     * @param failureHandler receives background failures of the backends
     * @throws ConfigException if a plugin is not installed, rejects a setting or fails unexpectedly
     * @throws StorageException if a directory cannot be opened; nothing is left open
     */
    public static Stores open(
            ServerConfig.Storage config,
            DataDirectory directory,
            PluginRegistry plugins,
            long storageBytes,
            ObjLongConsumer<StorageEnv.Timing> timingObserver,
            Consumer<StorageException> failureHandler) {
        return open(config, directory, plugins, storageBytes, 0, timingObserver, failureHandler);
    }

    /**
     * Opens the stores with additional memory outside the heap.
     *
     * @param nativeBytes that memory, of which the log gets an eighth
     */
    public static Stores open(
            ServerConfig.Storage config,
            DataDirectory directory,
            PluginRegistry plugins,
            long storageBytes,
            long nativeBytes,
            ObjLongConsumer<StorageEnv.Timing> timingObserver,
            Consumer<StorageException> failureHandler) {
        StoragePlugin logPlugin = selectedPlugin(config, plugins, Part.LOG);
        StoragePlugin statePlugin = selectedPlugin(config, plugins, Part.STATE);
        requireOpenable(config, directory, plugins, logPlugin, statePlugin);
        boolean isNewState = lacksFormatMarker(statePlugin, directory.stateDir());
        directory.createDirectories();
        ExecutorService background =
                Executors.newCachedThreadPool(
                        MemberScope.platformThread()
                                .daemon()
                                .name("storage-background-", 0)
                                .factory());
        Env logEnv =
                new Env(
                        directory.logDir(),
                        settings(config, plugins, logPlugin, Part.LOG),
                        memoryBudgetBytes(storageBytes, Part.LOG),
                        nativeBytes / 8,
                        background,
                        timingObserver,
                        failureHandler,
                        false);
        Env stateEnv =
                new Env(
                        directory.stateDir(),
                        settings(config, plugins, statePlugin, Part.STATE),
                        memoryBudgetBytes(storageBytes, Part.STATE),
                        nativeBytes / 8 * 7,
                        background,
                        timingObserver,
                        failureHandler,
                        false);
        CompletableFuture<Void> mayOpenState = new CompletableFuture<>();
        CompletableFuture<StateStore> stateFuture =
                mayOpenState.thenApplyAsync(
                        _ ->
                                openWhenUnlocked(
                                        directory.stateDir(),
                                        () -> statePlugin.openState(stateEnv)),
                        background);
        if (!isNewState) mayOpenState.complete(null);
        RaftLog log;
        try {
            log = openWhenUnlocked(directory.logDir(), () -> logPlugin.openLog(logEnv));
            if (isNewState) requireUnusedLog(log, statePlugin, directory);
            mayOpenState.complete(null);
        } catch (RuntimeException | Error e) {
            mayOpenState.completeExceptionally(e);
            // Ends a wait for the state store's lock.
            if (Thread.currentThread().isInterrupted()) background.shutdownNow();
            stateFuture.handle((store, failure) -> close(store)).join();
            background.shutdown();
            throw e;
        }
        try {
            Stores stores = new Stores(log, stateFuture.join(), logPlugin, statePlugin, background);
            logOpened(logPlugin, Part.LOG, directory.logDir());
            logOpened(statePlugin, Part.STATE, directory.stateDir());
            return stores;
        } catch (RuntimeException | Error e) {
            try (log) {
                stateFuture.handle((store, failure) -> close(store)).join();
            } finally {
                background.shutdown();
            }
            if (e instanceof CompletionException
                    && e.getCause() instanceof RuntimeException cause) {
                throw cause;
            }
            throw e;
        }
    }

    /** Makes the checks of {@link #open} that need no lock, and changes nothing. */
    public static void requireOpenable(
            ServerConfig.Storage config,
            DataDirectory directory,
            PluginRegistry plugins,
            StoragePlugin logPlugin,
            StoragePlugin statePlugin) {
        rejectUnusedSettings(config, plugins);
        checkNonDurablePlugin(logPlugin, Part.LOG, directory.logDir());
        checkNonDurablePlugin(statePlugin, Part.STATE, directory.stateDir());
        boolean hasState = !MemberLayout.listData(directory.stateDir()).isEmpty();
        if (hasState && lacksFormatMarker(logPlugin, directory.logDir())) {
            throw missingPartException(Part.LOG, directory.logDir(), directory.stateDir());
        }
    }

    /**
     * Returns the backend that a configuration selects for a part, with its decorator if any.
     *
     * @throws ConfigException if a plugin is not installed, or the decorator rejects its settings
     */
    public static StoragePlugin selectedPlugin(
            ServerConfig.Storage config, PluginRegistry plugins, Part part) {
        return plugins.findStoragePlugin(StorageName.of(config, part), part, config);
    }

    /** Returns whether a durable plugin has no format marker in its directory. */
    private static boolean lacksFormatMarker(StoragePlugin plugin, Path directory) {
        try {
            return plugin.provider().capabilities().durable()
                    && FormatMarker.find(new NioFileIo(), directory).isEmpty();
        } catch (IOException e) {
            throw StorageException.of("cannot read the STAMP file in " + directory, e);
        }
    }

    /** Closes the log and throws if it has been used although there is no state store. */
    private static void requireUnusedLog(
            RaftLog log, StoragePlugin statePlugin, DataDirectory directory) {
        if (log.lastIndex() == 0 && log.hardState().equals(HardState.EMPTY)) return;
        // Another process may have created the state store before this one got the log's lock.
        if (!lacksFormatMarker(statePlugin, directory.stateDir())) return;
        log.close();
        throw missingPartException(Part.STATE, directory.stateDir(), directory.logDir());
    }

    private static StorageException missingPartException(
            Part part, Path missingDir, Path existingDir) {
        return new StorageException.CorruptionException(
                ("the %s of this member is missing: %s has no STAMP file, but %s has data; check"
                                + " --data-dir and --wal-dir and that their volumes are mounted, or"
                                + " restore this member from its peers or from a backup")
                        .formatted(
                                part == Part.LOG ? "Raft log" : "state", missingDir, existingDir),
                null);
    }

    public RaftLog log() {
        return log;
    }

    /** Returns whether nothing has been written except, possibly, the member's identity. */
    public boolean isUninitialized() {
        return FirstStartValidator.isFirstStart(log, state.applied());
    }

    public StateStore state() {
        return state;
    }

    /** Returns the limits and guarantees of one part, including those of its decorator. */
    public Capabilities capabilities(Part part) {
        return (part == Part.LOG ? logPlugin : statePlugin).provider().capabilities();
    }

    /**
     * Closes the log and the state store, which may already be closed, and then stops the
     * background executor.
     */
    public void closeAll() {
        try (state) {
            log.close();
        } finally {
            close();
        }
    }

    /**
     * Stops the background executor. The node must already have closed the log and the state store.
     */
    @Override
    public void close() {
        background.shutdown();
        awaitBackgroundTasks();
    }

    private void awaitBackgroundTasks() {
        try {
            background.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static boolean close(@Nullable StateStore store) {
        if (store != null) store.close();
        return store != null;
    }

    /**
     * Returns whether both selected plugins persist their data.
     *
     * @throws ConfigException if one is not installed
     */
    public static boolean isDurable(ServerConfig.Storage config, PluginRegistry plugins) {
        StoragePlugin log = plugins.findStoragePlugin(config.log(), Part.LOG);
        StoragePlugin state = plugins.findStoragePlugin(config.state(), Part.STATE);
        return log.provider().capabilities().durable() && state.provider().capabilities().durable();
    }

    /** Divides the storage share: a quarter is for the log, and the rest for the state store. */
    public static long memoryBudgetBytes(long storageBytes, Part part) {
        return storageBytes / 4 * (part == Part.LOG ? 1 : 3);
    }

    /** Returns the backend's settings for one part. */
    public static Settings settings(
            ServerConfig.Storage config, PluginRegistry plugins, StoragePlugin plugin, Part part) {
        String backend = StorageName.parse(plugin.name()).backend();
        Map<String, String> values = config.settings().getOrDefault(backend, Map.of());
        return plugins.settings(
                PluginRegistry.displayName(part),
                plugins.findStoragePlugin(backend, part).provider(),
                DeclaredSettings.settingsForPart(values, part));
    }

    /** Rejects settings for an unused plugin, which usually indicate a misspelled plugin name. */
    public static void rejectUnusedSettings(ServerConfig.Storage config, PluginRegistry plugins) {
        rejectUnselectedDecorator(config, plugins);
        for (String name : config.settings().keySet()) {
            if (name.equals(config.log()) || name.equals(config.state())) continue;
            if (plugins.hasStorageDecorator(name)) continue;
            boolean installed =
                    plugins.storagePlugins().stream().anyMatch(p -> p.name().equals(name));
            throw new ConfigException(
                    "--storage-setting names plugin \""
                            + name
                            + "\", which "
                            + (installed
                                    ? "stores neither the log nor the state store"
                                    : "is not installed")
                            + "; the log uses \""
                            + config.log()
                            + "\" and the state store uses \""
                            + config.state()
                            + "\"");
        }
    }

    /**
     * Rejects the settings of a decorator if the configuration says nothing about decorators. One
     * that is explicitly removed or replaced still needs its settings to read the old data.
     */
    public static void rejectUnselectedDecorator(
            ServerConfig.Storage config, PluginRegistry plugins) {
        if (!config.decorator().isEmpty()) return;
        for (String name : config.settings().keySet()) {
            if (!plugins.hasStorageDecorator(name)) continue;
            throw new ConfigException(
                    ("--storage-setting names the storage decorator \"%s\", which is not selected;"
                                    + " add --storage-decorator=%1$s, or --storage-decorator=none to"
                                    + " store the data without it")
                            .formatted(name));
        }
    }

    /**
     * Rejects a non-durable plugin on a non-empty directory, whose data it would silently ignore.
     */
    private static void checkNonDurablePlugin(StoragePlugin plugin, Part part, Path directory) {
        if (plugin.provider().capabilities().durable()) return;
        if (!MemberLayout.listData(directory).isEmpty()) {
            throw new ConfigException(
                    directory
                            + " holds data"
                            + describeWriter(directory)
                            + ", which plugin \""
                            + plugin.name()
                            + "\" cannot read because it does not persist data; choose the"
                            + " plugin that wrote the data, or another --data-dir");
        }
        LOG.log(
                System.Logger.Level.WARNING,
                "storage plugin does not persist data; use it only for tests",
                LogFields.of("plugin", plugin.name(), "part", PluginRegistry.displayName(part)));
    }

    /** Returns a message fragment that names the plugin that wrote a directory, if it is known. */
    private static String describeWriter(Path directory) {
        try {
            return FormatMarker.find(new NioFileIo(), directory)
                    .map(marker -> " of plugin \"" + marker.plugin() + "\"")
                    .orElse("");
        } catch (IOException | StorageException e) {
            return ""; // the directory is rejected in any case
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
     * Opens a store, retrying while another process locks its directory and logging a warning if
     * that takes long. A member's previous process is often still running when systemd or an
     * operator starts a new process.
     */
    public static <T> T openWhenUnlocked(Path directory, Supplier<T> opener) {
        long start = System.nanoTime();
        boolean warned = false;
        while (true) {
            try {
                return opener.get();
            } catch (StorageException.LockedException e) {
                if (!warned && System.nanoTime() - start > LOCK_WARNING_THRESHOLD.toNanos()) {
                    warned = true;
                    LOG.log(
                            System.Logger.Level.WARNING,
                            "db file is flocked by another process, or taking too long",
                            LogFields.of(
                                    "path", directory, "took", LOCK_WARNING_THRESHOLD, "error", e));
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

    /** The environment passed to a storage plugin. */
    public record Env(
            Path directory,
            Settings settings,
            long memoryBudgetBytes,
            long nativeMemoryBytes,
            Executor background,
            ObjLongConsumer<Timing> timingObserver,
            Consumer<StorageException> failureHandler,
            boolean acceptsLogPrefix)
            implements StorageEnv {
        private static final FileIo FILES = new NioFileIo();

        @Override
        public FileIo io() {
            return FILES;
        }

        @Override
        public void reportFailure(StorageException failure) {
            failureHandler.accept(failure);
        }

        @Override
        public Runnable watchThread(String name, Executor thread) {
            return Watchdog.current().watchThread(name, thread);
        }

        @Override
        public void observe(Timing timing, long nanos) {
            timingObserver.accept(timing, nanos);
        }
    }
}
