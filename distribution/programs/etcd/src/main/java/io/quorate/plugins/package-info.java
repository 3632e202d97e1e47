/**
 * The {@code etcd plugins} command. {@link PluginsCommand} parses the arguments; installs and
 * removals are verified by checksum and signature, and take effect with one atomic rename.
 */
package io.quorate.plugins;
