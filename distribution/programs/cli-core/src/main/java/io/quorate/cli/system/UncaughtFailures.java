package io.quorate.cli.system;

import io.quorate.api.common.Latin1Strings;
import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;

/**
 * Ends the process when any thread fails, as a panic ends a Go program. The JVM would keep running,
 * and the other threads would wait for the failed one.
 */
public final class UncaughtFailures {
    private UncaughtFailures() {}

    /**
     * Installs the handler for all threads. It prints the failure and exits with code 1, or with
     * the code of an {@link ExitException}.
     *
     * @param outOfMemoryMessage printed instead of the stack trace of an {@link OutOfMemoryError}
     */
    public static void exitProcess(Terminal terminal, String outOfMemoryMessage) {
        // Built in advance, because other threads may still fill the heap.
        byte[] outOfMemoryLine = Latin1Strings.toArray("Error: " + outOfMemoryMessage + "\n");
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            int code = failure instanceof ExitException exit ? exit.code() : ExitException.ERROR;
            try {
                if (failure instanceof OutOfMemoryError) {
                    System.err.write(outOfMemoryLine, 0, outOfMemoryLine.length);
                } else if (failure instanceof ExitException exit) {
                    if (!exit.getMessage().isEmpty()) {
                        terminal.printlnErr("Error: " + exit.getMessage());
                    }
                } else {
                    failure.printStackTrace(System.err);
                }
                System.err.flush();
            } finally {
                Runtime.getRuntime().halt(code);
            }
        });
    }
}
