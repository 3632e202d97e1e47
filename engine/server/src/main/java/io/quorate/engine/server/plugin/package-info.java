/**
 * Discovers, validates and calls plugins of all kinds. {@link PluginRegistry} loads each plugin
 * directory with its own class loader.
 */
package io.quorate.engine.server.plugin;
