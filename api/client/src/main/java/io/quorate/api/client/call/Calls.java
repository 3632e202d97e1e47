package io.quorate.api.client.call;

import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.rpc.Methods;
import io.quorate.api.client.rpc.RpcClient;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Makes unary calls with their method's retry policy. They fail with the public exceptions. */
public final class Calls {
    private Calls() {}

    /** Blocks until the call completes. */
    public static <ReqT, RespT> RespT execute(
            RpcClient rpc, MethodDescriptor<ReqT, RespT> method, ReqT request) {
        var call = rpc.newCall(method, request, Methods.retryPolicy(method, request));
        try {
            return call.execute();
        } catch (StatusRuntimeException e) {
            throw Failures.of(e, call.mayHaveBeenApplied());
        }
    }

    /** Returns a future that completes on the executor. Cancelling it cancels the call. */
    public static <ReqT, RespT> CompletableFuture<RespT> start(
            RpcClient rpc, MethodDescriptor<ReqT, RespT> method, ReqT request, Executor stages) {
        var call = rpc.newCall(method, request, Methods.retryPolicy(method, request));
        CompletableFuture<RespT> running = call.start();
        var result = new CompletableFuture<RespT>();
        var unused = result.whenComplete((response, failure) -> running.cancel(false));
        unused =
                running.whenCompleteAsync(
                        (response, failure) -> {
                            if (failure == null) result.complete(response);
                            else {
                                result.completeExceptionally(
                                        Failures.of(failure, call.mayHaveBeenApplied()));
                            }
                        },
                        stages);
        return result;
    }
}
