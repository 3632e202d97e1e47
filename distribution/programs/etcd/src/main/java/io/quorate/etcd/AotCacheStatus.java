package io.quorate.etcd;

import io.quorate.etcd.logging.Log;

/** Reports whether the member runs with an AOT cache, from the properties of {@code start.sh}. */
final class AotCacheStatus {
    private static final String WITHOUT_CACHE = "running without an AOT cache";

    private AotCacheStatus() {}

    /** Logs one line, unless the JVM was started without the script. */
    static void log(Log log) {
        String cache = System.getProperty("quorate.aot");
        if (cache == null) return;
        switch (cache) {
            case "off" -> log.info(WITHOUT_CACHE, "reason", "disabled by QUORATE_AOT or ZGC");
            case "missing" ->
                    log.info(
                            WITHOUT_CACHE,
                            "reason",
                            "none has been recorded",
                            "hint",
                            howToRecord());
            case "stale" ->
                    log.info(
                            WITHOUT_CACHE,
                            "reason",
                            "the JDK or the installation has changed",
                            "hint",
                            howToRecord());
            default -> logSelected(log, cache);
        }
    }

    private static void logSelected(Log log, String path) {
        String mode = System.getProperty("java.vm.info", "");
        // JDK 28 uses the second term.
        if (mode.contains("sharing") || mode.contains("aot production")) {
            log.info("using the AOT cache", "path", path);
        } else {
            log.warn(
                    WITHOUT_CACHE,
                    "reason",
                    "the JVM has rejected " + path,
                    "hint",
                    "delete that file, and record it with the member's QUORATE_JAVA_OPTS");
        }
    }

    private static String howToRecord() {
        return "one is recorded for the next start if the host has spare resources; otherwise, run as the owner of the installation: QUORATE_AOT=record "
                + System.getProperty("quorate.command");
    }
}
