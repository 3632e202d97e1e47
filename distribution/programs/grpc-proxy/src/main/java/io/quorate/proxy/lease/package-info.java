/** Multiplexes the lease keep-alive streams of all clients onto one upstream stream per user. */
package io.quorate.proxy.lease;
