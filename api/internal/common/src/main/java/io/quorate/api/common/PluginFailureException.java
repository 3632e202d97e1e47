package io.quorate.api.common;

import org.jspecify.annotations.Nullable;

/**
 * Reports that a call to a plugin produced no result.
 *
 * <p>The message names the plugin and is safe to return to a client. It never includes the text of
 * the cause, which may contain secrets.
 */
public final class PluginFailureException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Why the call produced no result. */
    public enum Reason {
        /** The plugin threw an exception or an error, or returned null. */
        FAILED,
        /** The plugin did not return within the timeout. */
        TIMED_OUT,
        /** The plugin was not called, because it has too many unfinished calls or is closed. */
        OVERLOADED
    }

    private final String plugin;
    private final Reason reason;

    /**
     * Creates an exception.
     *
     * @param kind the kind of plugin, for example {@code admission}
     * @param cause what the plugin threw, if anything
     */
    public PluginFailureException(
            String kind, String plugin, Reason reason, @Nullable Throwable cause) {
        super(kind + " plugin \"" + plugin + "\" " + describe(reason), cause, false, false);
        this.plugin = plugin;
        this.reason = reason;
    }

    /** Returns the name of the plugin. */
    public String plugin() {
        return plugin;
    }

    /** Returns why the call produced no result. */
    public Reason reason() {
        return reason;
    }

    private static String describe(Reason reason) {
        return switch (reason) {
            case FAILED -> "failed";
            case TIMED_OUT -> "timed out";
            case OVERLOADED -> "is overloaded";
        };
    }
}
