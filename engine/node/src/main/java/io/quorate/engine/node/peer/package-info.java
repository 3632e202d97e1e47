/**
 * What a member needs to talk to its peers: the transport for Raft messages ({@link
 * TransportFactory}, {@link PeerHandler}), and the {@link PeerClient} for all other requests.
 */
package io.quorate.engine.node.peer;
