package io.quorate.engine.node.codec;

import com.google.protobuf.ByteString;

/**
 * Tells the other of two voters which history the sender is on (ADR 50).
 *
 * @param timeline in the format of the file {@code member/timeline}; not validated yet
 */
public record TimelineNotice(long to, long from, ByteString timeline) implements PeerMessage {}
