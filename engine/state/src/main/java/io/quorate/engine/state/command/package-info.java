/**
 * The inputs and outputs of the state machine. A {@link Command} is the content of a log entry, and
 * a {@link Result} is what applying it returns. {@link RequestValidator} validates requests before
 * they are proposed, and {@link QuotaCost} estimates their size for the storage quota.
 */
package io.quorate.engine.state.command;
