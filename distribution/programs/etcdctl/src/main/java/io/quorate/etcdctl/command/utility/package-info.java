/**
 * Utility commands: version, options, shell completion, mirroring, and the legacy data directory
 * commands that delegate to {@code etcdutl}.
 */
package io.quorate.etcdctl.command.utility;
