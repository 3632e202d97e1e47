package io.quorate.e2e.cli;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.PutResponse;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Compares how etcd's and Quorate's etcdctl print server errors, including those of other releases.
 * A fake server returns each error.
 */
@Tag("ci")
final class ErrorMessageIT {
    /**
     * Errors that the Go client recognizes, errors that etcd sends but the client does not
     * recognize, errors of other servers, and one without a description.
     */
    private static final List<Status> ERRORS =
            List.of(
                    Status.INVALID_ARGUMENT.withDescription("etcdserver: key is not provided"),
                    Status.OUT_OF_RANGE.withDescription(
                            "etcdserver: mvcc: required revision has been compacted"),
                    Status.UNKNOWN.withDescription("etcdserver: too many requests"),
                    // The description alone decides; the code is ignored.
                    Status.ABORTED.withDescription("etcdserver: permission denied"),
                    Status.INVALID_ARGUMENT.withDescription(
                            "etcdserver: invalid client api version"),
                    Status.CANCELLED.withDescription("etcdserver: watch canceled"),
                    Status.CANCELLED.withDescription("etcdserver: request canceled"),
                    Status.FAILED_PRECONDITION.withDescription("etcdserver: permission not given"),
                    Status.FAILED_PRECONDITION.withDescription(
                            "etcdserver: error from a later release"),
                    Status.UNKNOWN.withDescription("auth: whatever"),
                    Status.PERMISSION_DENIED.withDescription("go away"),
                    Status.DATA_LOSS);

    @Test
    @Tag("ER-67")
    @Tag("CT-06")
    void errorsArePrintedAsByEtcdctl() throws Exception {
        Server server =
                NettyServerBuilder.forAddress(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .addService(new FailingKvService())
                        .build()
                        .start();
        try {
            String endpoint = "--endpoints=127.0.0.1:" + server.getPort();
            assertAll(
                    ERRORS.stream()
                            .map(error ->
                                    () ->
                                            assertEquals(
                                                    put(Binaries.etcdctl37(), endpoint, error),
                                                    put(Binaries.quorateEtcdctl(), endpoint, error),
                                                    error::toString)));
        } finally {
            server.shutdownNow();
        }
    }

    /** Returns the exit code and the last line of standard error, skipping the retry log lines. */
    private static String put(Path etcdctlBinary, String endpoint, Status error) {
        String index = Integer.toString(ERRORS.indexOf(error));
        Exec.Result result =
                Exec.runEtcdctl(
                        List.of(etcdctlBinary.toString(), endpoint, "put", index, "x"),
                        Map.of(),
                        "");
        List<String> lines = result.stderr().lines().toList();
        return result.exitCode() + " " + (lines.isEmpty() ? "" : lines.getLast());
    }

    /** Fails a put of key N with the Nth error. */
    private static final class FailingKvService extends KVGrpc.KVImplBase {
        @Override
        public void put(PutRequest request, StreamObserver<PutResponse> observer) {
            int index = Integer.parseInt(request.getKey().toStringUtf8());
            observer.onError(ERRORS.get(index).asRuntimeException());
        }
    }
}
