/**
 * Memory accounting across all connections of a server, the allowance of unauthenticated clients,
 * and detection of clients that hold memory without making progress.
 */
package io.quorate.api.http.memory;
