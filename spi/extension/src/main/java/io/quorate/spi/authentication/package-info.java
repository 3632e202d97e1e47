/**
 * The authentication SPI. An {@link io.quorate.spi.authentication.AuthenticationProvider} opens an
 * {@link io.quorate.spi.authentication.Authenticator}, which maps credentials to a user and the
 * names of its roles.
 *
 * <p>A plugin runs only on the member that receives a request, before anything is proposed. The
 * permissions of the roles remain replicated state. See {@link io.quorate.spi.plugin} for the
 * versioning rules.
 */
package io.quorate.spi.authentication;
