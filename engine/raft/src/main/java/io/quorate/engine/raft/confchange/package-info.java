/**
 * Configuration changes: their representation ({@link ConfChange}), their wire format ({@link
 * ConfChangeCodec}), and the transitions that they cause, including joint consensus ({@link
 * ConfChanger}).
 */
package io.quorate.engine.raft.confchange;
