package io.quorate.backend.xodus;

import java.util.Map;

/** Settings with which a short test rolls over and collects many files. */
final class SmallFiles {
    static final Map<String, String> SETTINGS =
            Map.of(
                    "unsafe-small-files", "true",
                    "file-bytes", "64KiB",
                    "page-bytes", "1KiB",
                    "cache-bytes", "256KiB");

    private SmallFiles() {}
}
