package io.quorate.engine.service.v3.rpc;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.quorate.engine.service.pipeline.RequestContext;

/** An {@link Rpc} with its handler, ready for {@link GrpcPipeline#bind}. */
public final class Route<ReqT, RespT> {
    /** Starts a call that has met its preconditions. */
    public interface Starter<ReqT, RespT> {
        ServerCall.Listener<ReqT> start(
                ServerCall<ReqT, RespT> call, Metadata headers, RequestContext context);
    }

    final Rpc<ReqT, RespT> rpc;
    final Starter<ReqT, RespT> starter;

    Route(Rpc<ReqT, RespT> rpc, Starter<ReqT, RespT> starter) {
        this.rpc = rpc;
        this.starter = starter;
    }
}
