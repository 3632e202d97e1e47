/**
 * The Dagger component that wires one member together at compile time. Classes of this module have
 * {@code @Inject} constructors. The Dagger modules provide the remaining objects: those from other
 * modules, and those that a factory method opens.
 */
package io.quorate.engine.server.inject;
