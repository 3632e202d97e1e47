/**
 * The data directory layout, and opening the Raft log and the state store. A directory that fails
 * validation is never modified.
 */
package io.quorate.engine.server.storage;
