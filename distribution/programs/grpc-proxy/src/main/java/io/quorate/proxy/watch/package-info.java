/**
 * Coalesces client watches on the same range into one upstream watch. {@code WatchCoalescer} states
 * the invariants, and its monitor guards the state of all other classes here unless they say
 * otherwise.
 */
package io.quorate.proxy.watch;
