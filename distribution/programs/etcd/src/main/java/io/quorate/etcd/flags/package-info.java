/**
 * Flag definitions and command-line parsing. {@link ServerFlags} is the single table from which the
 * command line, environment variables, configuration file, help text and reference documentation
 * are derived.
 */
package io.quorate.etcd.flags;
