/**
 * Maintenance of the state store: the backend quota, automatic compaction, corruption checks,
 * defragmentation and expiry of v2 keys. {@link PeriodicTasks} schedules compaction and corruption
 * checks, which only the leader executes.
 */
package io.quorate.engine.node.maintenance;
