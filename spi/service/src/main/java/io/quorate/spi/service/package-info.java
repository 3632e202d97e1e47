/**
 * The service SPI. A {@link io.quorate.spi.service.ServiceProvider} names gRPC services and Jakarta
 * REST resources, which a member serves on {@code --listen-extension-urls}.
 *
 * <p>The server authenticates each call, creates an instance of the class for it, and injects a
 * {@link io.quorate.spi.service.Store} that has the caller's permissions. See {@link
 * io.quorate.spi.plugin} for the versioning rules.
 */
package io.quorate.spi.service;
