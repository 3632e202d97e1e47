package io.quorate.spi.storage;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.plugin.Stable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A backend and a {@link StorageDecorator}, combined into one provider named {@code
 * DECORATOR+BACKEND}. The engine and the TCK open every decorated store through this class.
 * Thread-safe.
 *
 * <p>The directory of a durable store contains:
 *
 * <pre>
 * STAMP      a {@link FormatMarker} with the combined name
 * DECORATOR  the decorator's metadata
 * backend/   the backend's own directory
 * </pre>
 *
 * <p>The marker keeps the backend alone from opening the directory, in any release, and a marker of
 * the backend keeps this provider from opening a plain store. It is written last, so a store that
 * has one also has the other two.
 */
@Stable(since = "1.0")
public final class DecoratedStorageProvider implements StorageProvider {
    /** Separates the decorator from the backend in the combined name. */
    public static final String NAME_SEPARATOR = "+";

    /** The name of the subdirectory that the backend uses. */
    public static final String BACKEND_DIRECTORY = "backend";

    private static final int FORMAT = 1;

    /** The decorator gets the reciprocal of this as its share of the memory budget. */
    private static final int MEMORY_DIVISOR = 8;

    private final String name;
    private final StorageDecorator decorator;
    private final StorageProvider backend;
    private final Capabilities capabilities;
    private final Predicate<Keyspace> hasUserDataInKeys;

    /**
     * Combines a decorator with a backend. The settings of a {@link StorageEnv} go to the backend.
     *
     * @param decoratorName the name of the decorator's provider
     * @param hasUserDataInKeys implements {@link StorageDecoratorEnv#hasUserDataInKeys}
     */
    public DecoratedStorageProvider(
            String decoratorName,
            StorageDecorator decorator,
            StorageProvider backend,
            Predicate<Keyspace> hasUserDataInKeys) {
        this.name = decoratorName + NAME_SEPARATOR + backend.name();
        this.decorator = decorator;
        this.backend = backend;
        this.capabilities =
                Objects.requireNonNull(
                        decorator.capabilities(backend.capabilities()),
                        "the decorator returned no capabilities");
        this.hasUserDataInKeys = hasUserDataInKeys;
    }

    /** Returns the decorator. */
    public StorageDecorator decorator() {
        return decorator;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public String description() {
        return backend.description();
    }

    @Override
    public int spiMajor() {
        return SPI_MAJOR;
    }

    @Override
    public int spiMinor() {
        return SPI_MINOR;
    }

    @Override
    public Set<Part> parts() {
        return backend.parts();
    }

    @Override
    public Capabilities capabilities() {
        return capabilities;
    }

    /**
     * Checks that this provider can read the store in a directory, and returns whether the store
     * {@linkplain StorageDecorator#needsRewrite is outdated}. Needs no lock and modifies nothing.
     *
     * @return false if there is no store
     * @throws StorageException.IncompatibleFormatException if the store belongs to other plugins,
     *     or the decorator rejects its metadata
     * @throws StorageException.CorruptionException if a part of the store is missing
     */
    public boolean needsRewrite(FileIo io, Path directory, Part part) {
        try {
            return findMetadata(io, directory, part).map(decorator::needsRewrite).orElse(false);
        } catch (IOException e) {
            throw StorageException.of("cannot read " + directory, e);
        }
    }

    @Override
    public RaftLog openLog(StorageEnv env) {
        return open(env, Part.LOG, backend::openLog, decorator::decorateLog);
    }

    @Override
    public StateStore openState(StorageEnv env) {
        return open(env, Part.STATE, backend::openState, decorator::decorateState);
    }

    private <T extends AutoCloseable> T open(
            StorageEnv env,
            Part part,
            Function<StorageEnv, T> openBackend,
            BiFunction<T, StorageDecoratorEnv, T> decorate) {
        boolean durable = backend.capabilities().durable();
        Map<String, String> metadata = durable ? prepare(env, part) : decorator.newMetadata();
        Path directory = durable ? env.directory().resolve(BACKEND_DIRECTORY) : env.directory();
        long decoratorBytes = env.memoryBudgetBytes() / MEMORY_DIVISOR;
        T store =
                openBackend.apply(
                        new BackendEnv(env, directory, env.memoryBudgetBytes() - decoratorBytes));
        try {
            var decoratorEnv = new DecoratorEnv(metadata, decoratorBytes, hasUserDataInKeys);
            T decorated = decorate.apply(store, decoratorEnv);
            Objects.requireNonNull(decorated, "the decorator returned null");
            // The backend now holds its lock.
            if (durable) marker(part).verifyOrCreate(env.io(), env.directory());
            return decorated;
        } catch (RuntimeException | Error e) {
            try {
                store.close();
            } catch (Exception closeFailure) {
                e.addSuppressed(closeFailure);
            }
            throw e;
        }
    }

    /** Returns the metadata, after creating it and the backend's directory for a new store. */
    private Map<String, String> prepare(StorageEnv env, Part part) {
        FileIo io = env.io();
        Path directory = env.directory();
        Path backendDirectory = directory.resolve(BACKEND_DIRECTORY);
        try {
            Optional<Map<String, String>> metadata = findMetadata(io, directory, part);
            if (metadata.isEmpty() || !io.exists(backendDirectory)) {
                AutoCloseable lock = DirectoryLock.acquire(env);
                try {
                    if (findMetadata(io, directory, part).isEmpty()) {
                        DecoratorMetadata.write(io, directory, decorator.newMetadata());
                    }
                    if (!io.exists(backendDirectory)) io.createDirectory(backendDirectory);
                    metadata = findMetadata(io, directory, part);
                } finally {
                    DirectoryLock.release(lock);
                }
            }
            // Also covers a killed process that left these entries in the page cache only.
            io.syncDirectory(directory);
            return metadata.orElseThrow();
        } catch (IOException e) {
            throw StorageException.of("cannot open " + directory, e);
        }
    }

    /** Validates a directory, and returns its metadata unless the store is yet to be created. */
    private Optional<Map<String, String>> findMetadata(FileIo io, Path directory, Part part)
            throws IOException {
        // In the reverse order of creation, because another process may be creating the store.
        Optional<FormatMarker> marker = FormatMarker.find(io, directory);
        marker.ifPresent(stored -> marker(part).requireCompatible(stored, directory));
        Path backendDirectory = directory.resolve(BACKEND_DIRECTORY);
        boolean hasBackend = FormatMarker.find(io, backendDirectory).isPresent();
        Optional<Map<String, String>> metadata = DecoratorMetadata.find(io, directory);
        if (marker.isPresent() && !hasBackend) throw missing(backendDirectory.resolve("STAMP"));
        if (hasBackend && metadata.isEmpty()) {
            throw missing(directory.resolve(DecoratorMetadata.FILE_NAME));
        }
        try {
            metadata.ifPresent(decorator::checkMetadata);
        } catch (StorageException.IncompatibleFormatException e) {
            throw new StorageException.IncompatibleFormatException(
                    "cannot open " + directory + ": " + e.getMessage());
        }
        return metadata;
    }

    private FormatMarker marker(Part part) {
        return new FormatMarker(name, part, FORMAT);
    }

    private static StorageException missing(Path path) {
        return new StorageException.CorruptionException(
                path + " is missing; restore the member from its peers or from a backup", null);
    }

    private record DecoratorEnv(
            Map<String, String> metadata, long memoryBudgetBytes, Predicate<Keyspace> userDataKeys)
            implements StorageDecoratorEnv {
        @Override
        public boolean hasUserDataInKeys(Keyspace keyspace) {
            return userDataKeys.test(keyspace);
        }
    }

    /** The caller's environment, with the backend's directory and memory budget. */
    private record BackendEnv(StorageEnv outer, Path directory, long memoryBudgetBytes)
            implements StorageEnv {
        @Override
        public FileIo io() {
            return outer.io();
        }

        @Override
        public Settings settings() {
            return outer.settings();
        }

        @Override
        public long nativeMemoryBytes() {
            return outer.nativeMemoryBytes();
        }

        @Override
        public boolean acceptsLogPrefix() {
            return outer.acceptsLogPrefix();
        }

        @Override
        public Executor background() {
            return outer.background();
        }

        @Override
        public void reportFailure(StorageException failure) {
            outer.reportFailure(failure);
        }

        @Override
        public Runnable watchThread(String name, Executor thread) {
            return outer.watchThread(name, thread);
        }

        @Override
        public void observe(Timing timing, long nanos) {
            outer.observe(timing, nanos);
        }
    }
}
