package io.quorate.engine.server.plugin;

import static io.quorate.spi.storage.DecoratedStorageProvider.NAME_SEPARATOR;

import io.quorate.engine.server.config.ServerConfig;
import io.quorate.spi.storage.StorageProvider.Part;

/**
 * The plugins of one store. Format markers and the member descriptor record them as {@code BACKEND}
 * or {@code DECORATOR+BACKEND}, which is the result of {@link #toString}.
 *
 * @param decorator the storage decorator, or an empty string if there is none
 */
public record StorageName(String decorator, String backend) {
    /** Parses a recorded name. */
    public static StorageName parse(String name) {
        int separator = name.indexOf(NAME_SEPARATOR);
        return new StorageName(
                name.substring(0, Math.max(separator, 0)), name.substring(separator + 1));
    }

    /** Returns the plugins that a configuration selects for a part. */
    public static StorageName of(ServerConfig.Storage config, Part part) {
        boolean isRemoved = config.decorator().equals(ServerConfig.Storage.NO_DECORATOR);
        return new StorageName(
                isRemoved ? "" : config.decorator(),
                part == Part.LOG ? config.log() : config.state());
    }

    public boolean isDecorated() {
        return !decorator.isEmpty();
    }

    @Override
    public String toString() {
        return isDecorated() ? decorator + NAME_SEPARATOR + backend : backend;
    }
}
