package io.quorate.etcd.flags;

import static io.quorate.engine.settings.PolicySettings.MEMORY_LIMIT;

import io.quorate.engine.settings.Configuration;
import io.quorate.etcd.logging.Log;
import io.quorate.server.config.ConfigFile;

import java.nio.file.Path;

/**
 * Prints the memory limit of a configuration file in bytes, or nothing if it has none. {@code
 * bin/memory.sh} needs it before the server's JVM starts, and ignores failures, which the server
 * then reports.
 */
public final class MemoryLimitReader {
    private MemoryLimitReader() {}

    /** Reads the file that the only argument names. */
    public static void main(String[] arguments) {
        Configuration values = ConfigFile.read(Path.of(arguments[0]), Log.process());
        if (values.isSet(MEMORY_LIMIT)) System.out.println(values.get(MEMORY_LIMIT));
    }
}
