/**
 * The {@code hazelcast} transport. {@code TopicNetwork} and {@code TopicSocket} emulate ordered,
 * flow-controlled connections over Hazelcast topics, and {@code TopicPipeFactory} runs the common
 * framed protocol on them. TLS is not supported.
 *
 * <p>Hazelcast's event threads must never block.
 */
package io.quorate.transport.hazelcast;
