/**
 * Types shared by all plugin SPIs, and the SPI versioning rules.
 *
 * <p>Each SPI has its own {@code MAJOR.MINOR} version, declared by the constants {@code SPI_MAJOR}
 * and {@code SPI_MINOR} of its provider interface. The SPI version describes what plugins can rely
 * on. It is independent of the release version that the artifacts carry, and many releases share
 * one SPI version; {@code docs/reference/versions.md} lists them. An addition to this package
 * counts as an addition to every SPI. {@code spi/toolkit} is versioned with the storage SPI, and
 * {@code transports/common} with the transport SPI.
 *
 * <ul>
 *   <li><b>A plugin runs on the SPI version it was built for and on every later minor version.</b>
 *       The compiler inlines both constants into the provider. The server rejects, by name, a
 *       plugin built for another major version, and also one built for a later minor version,
 *       because it may call methods that this server lacks.
 *   <li><b>Within a major version</b>, nothing is removed or renamed, contracts are not tightened,
 *       methods added to interfaces have default implementations, and records keep their
 *       constructors.
 *   <li><b>Types that plugins switch over are closed within a major version</b>: {@code
 *       WriteBatch.Op}, {@code StorageProvider.Part} and {@code Credentials} gain no new cases.
 *       Otherwise a switch that was exhaustive at compile time would throw {@link
 *       java.lang.MatchException} in the middle of a commit. Types that plugins only create and the
 *       server switches over, such as {@code StorageException}, may gain cases.
 *   <li><b>{@link io.quorate.spi.plugin.Experimental} APIs are exempt.</b> They may change or be
 *       removed in any release, up to the SPI version that the annotation names. Every other
 *       exported API is {@link io.quorate.spi.plugin.Stable}, whether or not it is annotated.
 * </ul>
 */
package io.quorate.spi.plugin;
