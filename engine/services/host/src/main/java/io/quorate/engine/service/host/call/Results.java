package io.quorate.engine.service.host.call;

import com.google.protobuf.Message;

import io.grpc.Drainable;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.engine.service.extension.MessageSizes;
import io.quorate.engine.service.host.memory.Charge;
import io.quorate.spi.service.KeyValue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** Reads responses of the v3 API within the memory budget, and converts them to the SPI's types. */
final class Results {
    /**
     * Covered by the charge of the request, so that a successful write is never reported as
     * rejected.
     */
    private static final int FREE_BYTES = 1024;

    private Results() {}

    /**
     * Parses a response, after reserving memory for it and for its conversion.
     *
     * @throws StatusRuntimeException if it is too large or cannot be read
     */
    @SuppressWarnings("unchecked") // a parser returns the type of its prototype
    static <T extends Message> T read(
            InputStream serialized, T prototype, MemberAccess member, Charge charge) {
        try {
            int size = serialized.available();
            long maxBytes = 2L * member.maxMessageBytes();
            if (size > maxBytes) {
                throw Statuses.tooLarge("the result", size, maxBytes).asRuntimeException();
            }
            if (size > FREE_BYTES) reserve(charge, 2L * size);
            var buffer = new ByteArrayOutputStream(size);
            if (serialized instanceof Drainable drainable) drainable.drainTo(buffer);
            else serialized.transferTo(buffer);
            byte[] bytes = buffer.toByteArray();
            if (size > FREE_BYTES) {
                reserve(charge, 2 * MessageSizes.parsed(prototype, bytes));
            }
            return (T) prototype.getParserForType().parseFrom(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void reserve(Charge charge, long bytes) {
        if (!charge.growTo(bytes)) throw Statuses.OVERLOADED.asRuntimeException();
    }

    static KeyValue convert(io.quorate.api.proto.mvcc.KeyValue entry) {
        return new KeyValue(
                entry.getKey().toStringUtf8(),
                entry.getValue().toByteArray(),
                entry.getModRevision(),
                entry.getLease());
    }

    /**
     * Waits for a future that never fails, on a plugin's thread, which is interrupted at its
     * timeout.
     */
    static <T> T await(CompletableFuture<T> future) {
        try {
            return future.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Statuses.toException(Status.CANCELLED.withDescription("interrupted"));
        } catch (ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }
}
