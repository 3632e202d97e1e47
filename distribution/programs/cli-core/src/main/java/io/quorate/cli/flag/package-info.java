/**
 * Flag definitions and parsers that follow Go's {@code pflag} and {@code flag} packages, including
 * their error messages, and the mapping from flags to environment variables.
 */
package io.quorate.cli.flag;
