/**
 * The admission SPI. An {@link io.quorate.spi.admission.AdmissionProvider} opens an {@link
 * io.quorate.spi.admission.AdmissionController}, which accepts or rejects the writes of a request
 * before the member proposes them.
 *
 * <p>See {@link io.quorate.spi.plugin} for the versioning rules.
 */
package io.quorate.spi.admission;
