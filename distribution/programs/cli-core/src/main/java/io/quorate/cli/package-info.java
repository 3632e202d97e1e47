/**
 * Command trees that behave like Go's cobra library: dispatch, help, suggestions and shell
 * completion. {@code Program} runs a tree of {@code Command}s.
 *
 * <p>Arguments and output are byte strings (one {@code char} per byte), so binary keys and values
 * are independent of the locale.
 */
package io.quorate.cli;
