/**
 * Interfaces to the peer transport ({@link TransportFactory}, {@link PeerHandler}) and the HTTP
 * client for the endpoints on peer URLs ({@link PeerHttpClient}).
 */
package io.quorate.engine.node.peer;
