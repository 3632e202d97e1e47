/**
 * Both HTTP ends of the requests between members: {@link
 * io.quorate.engine.service.peer.HttpPeerClient} and {@link
 * io.quorate.engine.service.peer.PeerEndpoints}. Each endpoint class declares its paths and error
 * bodies, and the client uses those declarations. Where etcd has the request, the wire format is
 * etcd's.
 */
package io.quorate.engine.service.peer;
