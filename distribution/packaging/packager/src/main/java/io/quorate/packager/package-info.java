/**
 * {@code bin/quorate-pack}. {@code Packager} assembles the installation that a {@code Recipe}
 * describes, adds a Java runtime and AOT caches, and writes each output format with an SBOM.
 * Archives use fixed timestamps and owners. Single-threaded.
 */
package io.quorate.packager;
