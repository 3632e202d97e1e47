/** The lifecycle state that a member's node, storage and listeners share. Thread-safe. */
package io.quorate.engine.server.lifecycle;
