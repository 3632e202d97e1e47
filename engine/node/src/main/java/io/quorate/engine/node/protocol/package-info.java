/**
 * Negotiates the cluster protocol version, and keeps entries away from peers that cannot apply them
 * (ADR 24).
 */
package io.quorate.engine.node.protocol;
