package io.quorate.etcdctl.util;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.CallerEnvironment;
import io.quorate.api.common.GoFormat;
import io.quorate.api.common.Latin1Strings;

import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Runs a user-supplied command with inherited standard output and error, and without input. */
public final class ChildProcess {
    private ChildProcess() {}

    /** Thrown when a command cannot be started. The message is the one that Go would report. */
    public static final class ExecException extends Exception {
        private static final long serialVersionUID = 1;

        ExecException(String message) {
            super(message, null, false, false);
        }

        /** Returns the message, which is never null. */
        @Override
        public String getMessage() {
            return requireNonNull(super.getMessage());
        }
    }

    /**
     * Runs a command and waits for it to exit.
     *
     * @param variables additional environment variables, as byte strings
     * @return the command's exit code
     */
    public static int run(List<String> command, Map<String, String> variables)
            throws ExecException {
        return waitFor(start(command, variables));
    }

    /**
     * Like {@link #run(List, Map)}, but terminates the command and its descendants when a future
     * completes.
     */
    public static int runUntil(
            List<String> command, Map<String, String> variables, CompletableFuture<?> end)
            throws ExecException {
        Process process = start(command, variables);
        var _ =
                end.whenComplete((result, failure) -> {
                    // Listed first, because they get another parent when the command exits.
                    List<ProcessHandle> descendants = process.descendants().toList();
                    process.destroy();
                    descendants.forEach(ProcessHandle::destroy);
                });
        return waitFor(process);
    }

    /** Like {@link #run}, but a signal that shuts this JVM down also terminates the command. */
    public static int runAttached(List<String> command) throws ExecException {
        Process process = start(command, Map.of());
        Runtime.getRuntime()
                .addShutdownHook(
                        new Thread(() -> {
                            process.destroy();
                            process.onExit().join();
                        }));
        return waitFor(process);
    }

    private static Process start(List<String> command, Map<String, String> variables)
            throws ExecException {
        String program = command.getFirst();
        if (!program.contains("/") && !isOnPath(program)) {
            throw new ExecException(
                    "exec: " + GoFormat.quote(program) + ": executable file not found in $PATH");
        }
        ProcessBuilder builder =
                new ProcessBuilder(command.stream().map(Latin1Strings::decodeUtf8).toList())
                        .redirectInput(new File("/dev/null"))
                        .redirectOutput(ProcessBuilder.Redirect.INHERIT)
                        .redirectError(ProcessBuilder.Redirect.INHERIT);
        CallerEnvironment.restore(builder);
        variables.forEach(
                (name, value) -> builder.environment().put(name, Latin1Strings.decodeUtf8(value)));
        try {
            return builder.start();
        } catch (IOException e) {
            throw new ExecException("fork/exec " + program + ": " + extractSystemError(e));
        }
    }

    private static int waitFor(Process process) throws ExecException {
        try {
            return process.waitFor();
        } catch (InterruptedException e) {
            throw new ExecException("interrupted");
        }
    }

    private static boolean isOnPath(String program) {
        String path = System.getenv().getOrDefault("PATH", "");
        for (String directory : path.split(File.pathSeparator)) {
            File file =
                    new File(
                            directory.isEmpty() ? "." : directory,
                            Latin1Strings.decodeUtf8(program));
            if (file.isFile() && file.canExecute()) return true;
        }
        return false;
    }

    /**
     * Extracts the system error from the JDK's message, which ends with {@code error: 2 (No such
     * file or directory)} or has the error after its last comma.
     */
    private static String extractSystemError(IOException failure) {
        String message = String.valueOf(failure.getMessage()).strip();
        int parenthesisIndex = message.lastIndexOf('(');
        if (parenthesisIndex >= 0 && message.endsWith(")")) {
            return message.substring(parenthesisIndex + 1, message.length() - 1)
                    .toLowerCase(Locale.ROOT);
        }
        int commaIndex = message.lastIndexOf(", ");
        return (commaIndex < 0 ? message : message.substring(commaIndex + 2))
                .toLowerCase(Locale.ROOT);
    }
}
