/**
 * The layout of a backup store, and the {@link io.quorate.engine.backup.catalog.Catalog} that lists
 * it. Names carry everything that is needed to plan a restore without downloading objects.
 *
 * <pre>
 * HISTORY/                      one line of Raft log
 *   superseded-INDEX-TIME       an encrypted history continues this plaintext one
 *   GENERATION/                 one snapshot and the log after it
 *     start                     written first
 *     snapshot/PART             the snapshot stream, cut into parts
 *     manifest-PARTS-BYTES      written after the last part
 *     log-INDEX/SEGMENT         consecutive entries; subdirectories keep listings short
 * </pre>
 *
 * <p>The uploader maintains these invariants:
 *
 * <ul>
 *   <li>The segments of a generation cover the log from its snapshot onward without holes. They may
 *       overlap each other, and may extend beyond the start of the next generation.
 *   <li>A {@linkplain io.quorate.engine.backup.catalog.Generation.Origin#CONTINUATION continuation}
 *       starts at an index that earlier generations reach. If its snapshot is incomplete or
 *       corrupt, an earlier snapshot and more log replace it.
 *   <li>No two writers use the same name for an object.
 * </ul>
 *
 * <p>Times in names are rounded up to milliseconds.
 */
package io.quorate.engine.backup.catalog;
