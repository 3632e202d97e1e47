/**
 * Memory accounting across all connections of a server, and detection of clients that hold memory
 * without making progress.
 */
package io.quorate.api.http.memory;
