/**
 * Operations on the data directory of a stopped member: snapshot restore, backup, storage migration
 * and v2-to-v3 key migration. Their results become visible atomically.
 *
 * <p>An operation opens its source ({@code StoppedMember}, or a snapshot or backup), writes and
 * verifies a staged copy, and commits it. {@code StagedDataDirectory} publishes a new directory
 * with one rename. {@code MemberReplacement} replaces a member's files in place, which takes
 * several renames and therefore records its intent first.
 */
package io.quorate.engine.server.offline;
