/**
 * The NOSPACE and CORRUPT alarms, and the commands that they block. Alarms are replicated, so all
 * members reject the same commands. The apply thread writes, and any thread reads.
 */
package io.quorate.engine.state.alarm;
