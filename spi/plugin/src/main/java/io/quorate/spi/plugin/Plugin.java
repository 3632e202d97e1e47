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
}
