/**
 * Discovers, validates and calls plugins of all kinds. {@link PluginRegistry} loads each plugin
 * directory into its own module layer.
 */
package io.quorate.engine.server.plugin;
