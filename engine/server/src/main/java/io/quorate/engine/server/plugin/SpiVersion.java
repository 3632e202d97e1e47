package io.quorate.engine.server.plugin;

/** The version of an SPI; its rules are told in the package {@code io.quorate.spi.plugin}. */
record SpiVersion(int major, int minor) {
    /** Whether a server with this version has all that a plugin built for another one may call. */
    boolean supports(SpiVersion plugin) {
        return plugin.major == major && plugin.minor <= minor;
    }

    @Override
    public String toString() {
        return major + "." + minor;
    }
}
