package io.quorate.api.http.server.http2;

import io.quorate.api.http.grpc.server.GrpcServerSettings;

import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;

import java.lang.reflect.Method;
import java.util.Map;

/**
 * The probes on the stock mount. Those it fails are named with the defect that fails them (numbers
 * of docs/adr/0004) and skipped, because many of them fail by hanging; {@code
 * -Dquorate.grpc.stock=all} runs them too, say after an upgrade of Helidon.
 */
@ExtendWith(StockHelidonGrpcConformanceIT.SkipKnownDefects.class)
final class StockHelidonGrpcConformanceIT extends GrpcConformanceContract {
    private static final Map<String, String> KNOWN_FAILURES =
            Map.ofEntries(
                    Map.entry(
                            "answersAreCompressedOnlyWhenTheHandlerAsks",
                            "D14, compression is off there: on, every answer is compressed"),
                    Map.entry("brokenHandlerAnswersUnknown", "D4, the client is left waiting"),
                    Map.entry(
                            "callsRejectedBeforeTheirRequestLeaveTheConnectionAlone",
                            "D9, GOAWAY PROTOCOL_ERROR"),
                    Map.entry(
                            "cancelledSlowReaderIsForgotten",
                            "D6, isReady is always true and onReady comes before the handler"),
                    Map.entry(
                            "clientCancelReachesTheHandler", "D11, the Context is never cancelled"),
                    Map.entry("clientMayLeaveWhileItsCallRuns", "D23, not in every run"),
                    Map.entry("compressedBombIsRefused", "D14"),
                    Map.entry("compressedRequestsAreRead", "D14"),
                    Map.entry("deadlineIsInTheContext", "D11"),
                    Map.entry("fortyLargeAnswersAtOnceOverAndOver", "D1, not in every run"),
                    Map.entry("handlerTakesOneMessageAtATime", "D15, D16"),
                    Map.entry("hundredPutsAtOnceOverAndOver", "D2, not in every run"),
                    Map.entry("largerRequestIsResourceExhausted", "D10"),
                    Map.entry("lostConnectionCancelsItsCalls", "D3"),
                    Map.entry("passedDeadlineCancelsTheHandler", "D11"),
                    Map.entry("slowReaderHoldsUpOnlyItself", "D6"),
                    Map.entry("statusMessageIsPercentEncoded", "D12"),
                    Map.entry("stopCancelsWhatOutlivesTheGrace", "D8"),
                    Map.entry("stopLetsOpenCallsEnd", "D8"),
                    Map.entry("unknownMethodsAreUnimplemented", "D9, not in every run"));

    @Override
    Server start(ConformanceService service, GrpcServerSettings settings) {
        return new StockHelidonServer(service.definition(), settings);
    }

    /** Skips what is known to fail, with the reason. */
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
