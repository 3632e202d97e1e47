/**
 * Entry point of {@code bin/etcd}. {@link Launcher} dispatches subcommands, builds the server
 * configuration, runs the server and maps the outcome to etcd's exit codes.
 */
package io.quorate.etcd;
