/**
 * The composition root. {@link EtcdServer} assembles a member from its configuration, starts it and
 * stops it in order.
 */
package io.quorate.engine.server;
