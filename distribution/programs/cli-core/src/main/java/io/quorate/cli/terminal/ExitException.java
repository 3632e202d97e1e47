package io.quorate.cli.terminal;

import static java.util.Objects.requireNonNull;

/**
 * Terminates a command with an exit code. A non-empty message is printed to standard error as
 * {@code Error: MESSAGE}.
 */
public final class ExitException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Exit code for success. This and the following codes are those of etcd's tools. */
    public static final int SUCCESS = 0;

    public static final int ERROR = 1;
    public static final int BAD_CONNECTION = 2;
    public static final int INVALID_INPUT = 3;
    public static final int BAD_FEATURE = 4;
    public static final int INTERRUPTED = 5;
    public static final int BAD_ARGUMENTS = 128;

    private final int code;

    /**
     * Creates an exception with an exit code and a message.
     *
     * @param message the error as a byte string, or empty to print nothing
     */
    public ExitException(int code, String message) {
        super(message, null, false, false);
        this.code = code;
    }

    /** Returns an exception that exits with {@code code} and prints nothing. */
    public static ExitException silently(int code) {
        return new ExitException(code, "");
    }

    /** Returns an exception for invalid arguments, with exit code 128. */
    public static ExitException badArguments(String message) {
        return new ExitException(BAD_ARGUMENTS, message);
    }

    /** Returns the process exit code, 0 to 255. */
    public int code() {
        return code;
    }

    /** Returns the message, which is never null. */
    @Override
    public String getMessage() {
        return requireNonNull(super.getMessage());
    }
}
