/**
 * Operating-system integration of the server process: resource limits, memory locking and
 * termination by signal.
 */
package io.quorate.engine.server.process;
