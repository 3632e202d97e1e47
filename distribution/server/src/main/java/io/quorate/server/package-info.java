/**
 * The API with which an application runs a member; start at {@link
 * io.quorate.server.QuorateServer}.
 */
package io.quorate.server;
