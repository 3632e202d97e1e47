/**
 * The client, metrics and peer listeners of a member, with their TLS contexts, HTTP extensions and
 * request policies.
 */
package io.quorate.engine.server.network;
