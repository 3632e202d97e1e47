/**
 * Lets one of two voters continue alone, by holding a record in a shared store (ADR 48). {@link
 * io.quorate.engine.node.witness.WitnessController} implements the protocol.
 */
package io.quorate.engine.node.witness;
