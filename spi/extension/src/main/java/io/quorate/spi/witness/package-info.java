/**
 * The witness SPI. A {@link io.quorate.spi.witness.WitnessStoreProvider} opens a {@link
 * io.quorate.spi.witness.WitnessStore}, which breaks ties between the two voters of a cluster.
 *
 * <p>See {@link io.quorate.spi.plugin} for the versioning rules.
 */
package io.quorate.spi.witness;
