/**
 * The {@code rafthttp} transport, which speaks etcd's HTTP/1.1 peer protocol so that etcd and
 * Quorate members can form one cluster. {@code RaftHttpTransport} lists the endpoints, and {@code
 * RemotePeer} holds the streams and the pipeline to one peer.
 *
 * <p>Status codes, headers and error bodies must match etcd's exactly. Each connection has its own
 * thread.
 */
package io.quorate.transport.rafthttp;
