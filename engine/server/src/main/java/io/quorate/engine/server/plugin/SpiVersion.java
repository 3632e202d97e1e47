package io.quorate.engine.server.plugin;

/**
 * The version of an SPI. The compatibility rules are documented in the package {@code
 * io.quorate.spi.plugin}.
 */
record SpiVersion(int major, int minor) {
    /**
     * Returns whether a server with this SPI version can run a plugin built against the given one.
     */
    boolean supports(SpiVersion plugin) {
        return plugin.major == major && plugin.minor <= minor;
    }

    @Override
    public String toString() {
        return major + "." + minor;
    }
}
