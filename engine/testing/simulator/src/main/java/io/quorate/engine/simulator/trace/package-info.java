/**
 * Failure reporting: the trace of recent events with its digest, and the error that signals a
 * violated invariant.
 */
package io.quorate.engine.simulator.trace;
