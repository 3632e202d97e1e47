/**
 * The audit SPI. An {@link io.quorate.spi.audit.AuditProvider} opens an {@link
 * io.quorate.spi.audit.AuditListener}, which receives one {@link io.quorate.spi.audit.AuditRecord}
 * per completed client request.
 *
 * <p>Records are delivered in batches on a dedicated thread, through a bounded queue, so a slow
 * listener never delays a request. See {@link io.quorate.spi.plugin} for the versioning rules.
 */
package io.quorate.spi.audit;
