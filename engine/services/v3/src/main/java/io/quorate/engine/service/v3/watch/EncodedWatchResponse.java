package io.quorate.engine.service.v3.watch;

import io.grpc.MethodDescriptor;

import java.io.InputStream;

/** A {@code WatchResponse} that encodes itself, without message objects for its events. */
sealed interface EncodedWatchResponse permits DirectWatchResponse, StreamedWatchResponse {
    /** Returns the encoded message. Called at most once. */
    InputStream stream();

    /** A write-only marshaller; the server never parses responses. */
    final class Marshaller implements MethodDescriptor.Marshaller<EncodedWatchResponse> {
        @Override
        public InputStream stream(EncodedWatchResponse response) {
            return response.stream();
        }

        @Override
        public EncodedWatchResponse parse(InputStream stream) {
            throw new UnsupportedOperationException("clients must parse WatchResponse");
        }
    }
}
