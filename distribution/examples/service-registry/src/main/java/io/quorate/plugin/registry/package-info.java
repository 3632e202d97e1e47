/**
 * A service registry. Each instance is a key {@code PREFIX/SERVICE/ID} with a lease, whose value is
 * its address.
 */
package io.quorate.plugin.registry;
