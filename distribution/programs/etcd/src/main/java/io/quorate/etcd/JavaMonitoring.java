package io.quorate.etcd;

import io.quorate.etcd.logging.Log;

import java.util.List;
import java.util.Map;

/** Support for Java agents, JMX and JDK Flight Recorder. */
final class JavaMonitoring {
    private static final List<String> OPTIONS =
            List.of("-javaagent", "-agentlib", "-agentpath", "com.sun.management", "FlightRecord");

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
}
