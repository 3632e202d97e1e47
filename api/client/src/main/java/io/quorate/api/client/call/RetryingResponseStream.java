package io.quorate.api.client.call;

import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.ResponseStream;
import io.quorate.api.client.rpc.Methods;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RpcClient;

import java.time.Duration;
import java.util.Optional;

/** An RPC with one request and a stream of responses. It is retried until the first response. */
public final class RetryingResponseStream<ReqT, RespT> implements ResponseStream<RespT> {
    private final StreamOpener<ReqT, RespT> opener;
    private final ReqT request;
    private final RetryPolicy policy;
    private RpcStream<ReqT, RespT> stream;
    private boolean hasResponded;

    /** Starts the RPC, and blocks until its request is sent. */
    public RetryingResponseStream(
            RpcClient rpc, MethodDescriptor<ReqT, RespT> method, ReqT request, Duration timeout) {
        this.opener =
                new StreamOpener<>(
                        rpc,
                        method,
                        Methods.needsLeader(method, request),
                        RpcClient.deadlineAfter(timeout));
        this.request = request;
        this.policy = Methods.retryPolicy(method, request);
        this.stream = send();
    }

    private RpcStream<ReqT, RespT> send() {
        while (true) {
            try {
                RpcStream<ReqT, RespT> opened = opener.open();
                opened.send(request);
                opened.halfClose();
                return opened;
            } catch (StatusRuntimeException e) {
                opener.backOff(e, RetryPolicy.READ);
            }
        }
    }

    @Override
    public Optional<RespT> next() {
        while (true) {
            try {
                Optional<RespT> response = stream.next();
                hasResponded = true;
                return response;
            } catch (StatusRuntimeException e) {
                if (hasResponded) throw e;
                opener.backOff(e, policy);
                stream = send();
            }
        }
    }

    @Override
    public void close() {
        opener.close();
    }
}
