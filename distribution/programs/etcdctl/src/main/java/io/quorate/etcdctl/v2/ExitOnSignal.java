package io.quorate.etcdctl.v2;

import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;

/** While open, makes Ctrl-C exit with code 0, which is the normal way to stop a watch. */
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
            // The hook is about to halt the process.
        }
    }
}
