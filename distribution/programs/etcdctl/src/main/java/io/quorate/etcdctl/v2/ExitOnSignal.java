package io.quorate.etcdctl.v2;

import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;

/** While it is open, Ctrl-C ends the tool with exit code 0: it is how one leaves a watch. */
final class ExitOnSignal implements AutoCloseable {
    private final Thread hook;

    ExitOnSignal(Terminal terminal) {
        hook =
                new Thread(
                        () -> {
                            terminal.flush();
                            Runtime.getRuntime().halt(ExitException.SUCCESS);
                        },
                        "etcdctl-signal");
        Runtime.getRuntime().addShutdownHook(hook);
    }

    @Override
    public void close() {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException shutdownInProgress) {
            // The hook ends the process in a moment.
        }
    }
}
