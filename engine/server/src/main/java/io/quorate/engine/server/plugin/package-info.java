/**
 * Discovers, validates and calls storage, transport, discovery and audit plugins. {@link
 * PluginRegistry} loads each plugin directory into its own module layer.
 */
package io.quorate.engine.server.plugin;
