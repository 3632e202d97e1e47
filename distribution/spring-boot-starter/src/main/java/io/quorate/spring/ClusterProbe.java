package io.quorate.spring;

import io.grpc.Status;
import io.quorate.api.client.Client;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.AlarmResponse;
import io.quorate.api.proto.MaintenanceGrpc;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Finds out whether a lock can be taken, by listing the alarms. That needs a quorum and a valid
 * user, but no permission, so every error is a failure.
 */
final class ClusterProbe {
    private static final long ATTEMPT_MILLIS = 1_000;

    private ClusterProbe() {}

    /** Returns why no lock can be taken, if that is so. Blocks for up to two seconds. */
    static Optional<String> findProblem(Client client) {
        CompletableFuture<AlarmResponse> first = listAlarms(client);
        CompletableFuture<AlarmResponse> second = first;
        Optional<Optional<String>> result = awaitEither(first, second);
        if (result.isEmpty()) {
            // One member may be frozen. The next call goes to another.
            second = listAlarms(client);
            result = awaitEither(first, second);
        }
        first.cancel(false);
        second.cancel(false);
        return result.orElse(Optional.of("the cluster has not responded within 2 s"));
    }

    private static CompletableFuture<AlarmResponse> listAlarms(Client client) {
        return client.callAsync(
                MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance());
    }

    /** Returns empty after the timeout. */
    private static Optional<Optional<String>> awaitEither(
            CompletableFuture<AlarmResponse> first, CompletableFuture<AlarmResponse> second) {
        return first.applyToEither(second, ClusterProbe::describeAlarms)
                .exceptionally(failure -> Optional.of(describe(Status.fromThrowable(failure))))
                .thenApply(Optional::of)
                .completeOnTimeout(Optional.empty(), ATTEMPT_MILLIS, TimeUnit.MILLISECONDS)
                .join();
    }

    private static String describe(Status status) {
        return status.getCode() + ": " + status.getDescription();
    }

    private static Optional<String> describeAlarms(AlarmResponse response) {
        List<String> alarms =
                response.getAlarmsList().stream()
                        .map(alarm -> alarm.getAlarm().name())
                        .distinct()
                        .toList();
        return alarms.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        "the cluster refuses writes because of the alarm "
                                + String.join(" and ", alarms));
    }
}
