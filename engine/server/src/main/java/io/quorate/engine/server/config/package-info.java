/** The immutable configuration of a member, {@link ServerConfig}. */
package io.quorate.engine.server.config;
