package io.quorate.engine.service.host.grpc;

import io.helidon.http.HttpPrologue;
import io.helidon.http.http2.Http2Headers;
import io.helidon.http.http2.Http2Settings;
import io.helidon.http.http2.Http2StreamState;
import io.helidon.http.http2.Http2StreamWriter;
import io.helidon.http.http2.StreamFlowControl;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.Router;
import io.helidon.webserver.grpc.GrpcConfig;
import io.helidon.webserver.grpc.GrpcProtocolSelector;
import io.helidon.webserver.http2.spi.Http2SubProtocolSelector;
import io.helidon.webserver.http2.spi.SubProtocolResult;
import io.quorate.engine.service.host.connection.GuardedConnection;
import io.quorate.engine.service.host.connection.GuardedStream;

/**
 * Selects helidon-grpc for gRPC requests, and wraps each of its handlers in a {@link GrpcStream}.
 */
public final class GrpcStreamSelector implements Http2SubProtocolSelector {
    private final GrpcProtocolSelector delegate;
    private final int maxMessageBytes;

    public GrpcStreamSelector(int maxMessageBytes) {
        this.maxMessageBytes = maxMessageBytes;
        this.delegate =
                GrpcProtocolSelector.create(
                        GrpcConfig.builder()
                                .enableCompression(false)
                                .maxReadBufferSize(maxMessageBytes)
                                .build());
    }

    @Override
    public SubProtocolResult subProtocol(
            ConnectionContext context,
            HttpPrologue prologue,
            Http2Headers headers,
            Http2StreamWriter writer,
            int streamId,
            Http2Settings serverSettings,
            Http2Settings clientSettings,
            StreamFlowControl flowControl,
            Http2StreamState state,
            Router router) {
        GuardedConnection connection = GuardedConnection.current();
        GuardedStream stream = GuardedStream.current().orElseThrow();
        GrpcStreamWriter streamWriter = new GrpcStreamWriter(writer, connection, stream);
        SubProtocolResult result =
                delegate.subProtocol(
                        context,
                        prologue,
                        headers,
                        streamWriter,
                        streamId,
                        serverSettings,
                        clientSettings,
                        flowControl,
                        state,
                        router);
        if (!result.supported()) return result;
        return new SubProtocolResult(
                true,
                new GrpcStream(
                        result.subProtocol(), connection, stream, streamWriter, maxMessageBytes));
    }
}
