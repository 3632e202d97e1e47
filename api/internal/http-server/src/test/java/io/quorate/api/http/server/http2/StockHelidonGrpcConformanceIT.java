package io.quorate.api.http.server.http2;

import io.quorate.api.http.grpc.server.GrpcServerSettings;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;

import java.lang.reflect.Method;
import java.util.Map;

/**
 * Runs the conformance tests against stock Helidon. Known failures are listed with their defect
 * numbers from ADR 4, and are skipped because many of them hang. Run them with {@code
 * -Dquorate.grpc.stock=all}, for example after upgrading Helidon.
 */
@ExtendWith(StockHelidonGrpcConformanceIT.SkipKnownDefects.class)
@Tag("ci")
final class StockHelidonGrpcConformanceIT extends GrpcConformanceContract {
    private static final Map<String, String> KNOWN_FAILURES =
            Map.ofEntries(
                    Map.entry(
                            "responsesAreCompressedOnlyIfHandlerEnablesIt",
                            "D14, compression is disabled, because enabling it compresses every"
                                    + " response"),
                    Map.entry(
                            "handlerExceptionReturnsUnknown",
                            "D4, the client never gets a response"),
                    Map.entry(
                            "connectionSurvivesCallsRejectedBeforeRequestBodyArrives",
                            "D9, GOAWAY PROTOCOL_ERROR"),
                    Map.entry(
                            "cancellingSlowReaderCancelsHandler",
                            "D6, isReady is always true and onReady comes before the handler"),
                    Map.entry(
                            "clientCancelReachesTheHandler", "D11, the Context is never cancelled"),
                    Map.entry("callCompletesAfterGracefulChannelShutdown", "D23, intermittent"),
                    Map.entry("decompressionBombIsRejected", "D14"),
                    Map.entry("compressedRequestsAreRead", "D14"),
                    Map.entry("deadlineIsInTheContext", "D11"),
                    Map.entry("sustainsConcurrentLargeResponses", "D1, intermittent"),
                    Map.entry("handlerDemandAppliesBackpressure", "D15, D16"),
                    Map.entry("sustainsConcurrentLargeRequests", "D2, intermittent"),
                    Map.entry("oversizedRequestFailsWithResourceExhausted", "D10"),
                    Map.entry("lostConnectionCancelsItsCalls", "D3"),
                    Map.entry("expiredDeadlineCancelsHandler", "D11"),
                    Map.entry("slowReaderBlocksOnlyItsOwnStream", "D6"),
                    Map.entry("statusMessageIsPercentEncoded", "D12"),
                    Map.entry("gracefulStopCancelsCallsAfterGracePeriod", "D8"),
                    Map.entry("gracefulStopLetsActiveCallsComplete", "D8"),
                    Map.entry("unknownMethodsAreUnimplemented", "D9, intermittent"));

    @Override
    Server start(ConformanceService service, GrpcServerSettings settings) {
        return new StockHelidonServer(service.definition(), settings);
    }

    /** Skips the known failures and reports the defect. */
    static final class SkipKnownDefects implements ExecutionCondition {
        @Override
        public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
            String defect =
                    context.getTestMethod()
                            .map(Method::getName)
                            .map(KNOWN_FAILURES::get)
                            .orElse(null);
            return defect == null || "all".equals(System.getProperty("quorate.grpc.stock"))
                    ? ConditionEvaluationResult.enabled("runs")
                    : ConditionEvaluationResult.disabled("stock Helidon fails this: " + defect);
        }
    }
}
