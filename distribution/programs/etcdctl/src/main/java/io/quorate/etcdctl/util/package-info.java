/**
 * Helpers shared by the commands: key ranges, line splitting, peer URL validation, child processes
 * and signal handling.
 */
package io.quorate.etcdctl.util;
