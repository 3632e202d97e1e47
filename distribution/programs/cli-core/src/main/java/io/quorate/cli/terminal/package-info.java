/**
 * Input and output of the command-line tools: byte-transparent standard streams, tables, JSON log
 * lines and exit codes.
 */
package io.quorate.cli.terminal;
