/**
 * The files, HTTP endpoints and backup access of automatic membership, whose decisions are made in
 * {@link io.quorate.engine.node.automation}. {@link io.quorate.engine.server.ManagedServer} runs
 * it.
 */
package io.quorate.engine.server.automation;
