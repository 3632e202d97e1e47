package io.quorate.cli.system;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;

/** The name by which {@code pgrep}, {@code killall} and {@code top} know this process. */
public final class ProcessName {
    private ProcessName() {}

    /**
     * Replaces the name {@code java}. Does nothing on a system without {@code /proc/self/comm}.
     *
     * @param name at most 15 ASCII characters
     */
    public static void set(String name) {
        try (OutputStream out = new FileOutputStream("/proc/self/comm")) {
            out.write(name.getBytes(StandardCharsets.US_ASCII));
        } catch (IOException e) {
            // The program works under any name.
        }
    }
}
