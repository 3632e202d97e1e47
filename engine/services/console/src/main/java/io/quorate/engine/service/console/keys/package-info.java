/**
 * Console queries over keys and leases. Results include only what the user may read, and every scan
 * is bounded by a budget. Record component names are the JSON field names that the console's
 * JavaScript reads.
 */
package io.quorate.engine.service.console.keys;
