package io.quorate.engine.node.membership;

import io.quorate.spi.witness.WitnessStore;
import io.quorate.spi.witness.WitnessStore.Versioned;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The operations of a {@link WitnessStore}, without blocking. The simulator replaces this
 * interface; it is not a plugin SPI. A future may take arbitrarily long, and complete on any
 * thread. The next call is made only after it has.
 */
public interface WitnessClient {
    /** See {@link WitnessStore#read}. */
    CompletableFuture<Optional<Versioned>> read(String name);

    /** See {@link WitnessStore#compareAndSet}. */
    CompletableFuture<Optional<String>> compareAndSet(
            String name, @Nullable String expectedVersion, String value);
}
