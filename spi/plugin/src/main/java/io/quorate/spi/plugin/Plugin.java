package io.quorate.spi.plugin;

/**
 * The base interface of all plugin providers. A provider must be stateless, have a public
 * no-argument constructor, and be cheap to instantiate: it must not acquire resources before the
 * plugin is selected.
 */
@Stable(since = "1.0")
public interface Plugin {
    /**
     * Returns the name that identifies the plugin in the configuration, in logs and in the format
     * markers of stored data. It consists of lower-case letters, digits and hyphens.
     */
    String name();

    /** Returns a one-line description, which {@code etcd plugins} prints. */
    String description();

    /**
     * Declares the plugin's settings and checks their values, without opening anything. Read every
     * setting first, then call {@link Settings#rejectUnknown()}, and only then check for missing or
     * conflicting values. The code that opens the plugin usually does the same, so share it.
     *
     * <p>{@code etcd plugins} and {@code etcd check} call this method, also without any values and
     * while a member is running. It must not use the network or change a file. A support archive
     * shows the values of declared settings, except those of {@link Settings#getSecret}.
     *
     * <p>The default implementation declares nothing. The settings are then checked only when the
     * plugin is opened, and all their values are masked.
     *
     * @throws IllegalArgumentException if a setting is invalid
     */
    default void checkSettings(Settings settings) {}
}
