/**
 * Operations on the data directory of a stopped member: snapshot restore, backup, storage migration
 * and v2-to-v3 key migration. Their results become visible atomically.
 */
package io.quorate.engine.server.offline;
