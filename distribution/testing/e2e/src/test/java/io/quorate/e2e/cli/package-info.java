/**
 * Tests of the command lines of {@code etcd}, {@code etcdctl} and {@code etcdutl}. Flags, output
 * and exit codes are compared with those of etcd's binaries.
 */
package io.quorate.e2e.cli;
