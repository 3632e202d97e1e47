/**
 * Loads a plugin in isolation from the server's libraries and from other plugins (ADR 49). The
 * entry point is {@link io.quorate.spi.loader.PluginBundle}.
 */
package io.quorate.spi.loader;
