/**
 * Encodes and decodes Raft messages, log entries and membership changes in etcd's wire formats.
 * {@link EntryDecoder} also decides whether an undecodable entry is skipped or stops the member.
 * All classes are stateless and thread-safe.
 */
package io.quorate.engine.node.codec;
