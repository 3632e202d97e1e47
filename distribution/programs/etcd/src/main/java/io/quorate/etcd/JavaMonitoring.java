package io.quorate.etcd;

import io.quorate.etcd.logging.Log;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Support for Java agents, JMX and JDK Flight Recorder. */
final class JavaMonitoring {
    private static final List<String> OPTIONS =
            List.of("-javaagent", "-agentlib", "-agentpath", "com.sun.management", "FlightRecord");

    private static final Duration RECORDING_TIMEOUT = Duration.ofSeconds(10);

    private JavaMonitoring() {}

    /** Warns about monitoring options in the variables that {@code start.sh} hides from the JVM. */
    static void logIgnoredOptions(Map<String, String> environment, Log log) {
        for (String variable : List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS")) {
            String value = environment.getOrDefault("QUORATE_CALLER_" + variable, "");
            if (value.isEmpty() || OPTIONS.stream().noneMatch(value::contains)) continue;
            log.warn(
                    "ignoring a Java agent or monitoring option",
                    "variable",
                    variable,
                    "hint",
                    "set it in QUORATE_JAVA_OPTS");
        }
    }

    /** Waits up to 10 seconds for the JDK's shutdown hook to write the running recordings. */
    static void awaitFlightRecordings() {
        try {
            for (Thread thread : Thread.getAllStackTraces().keySet()) {
                if (thread.getName().equals("JFR Shutdown Hook")) thread.join(RECORDING_TIMEOUT);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
