/**
 * Memory accounting. A {@link io.quorate.api.common.memory.MemoryBudget} divides the heap into
 * shares, and components reserve bytes from a {@link io.quorate.api.common.memory.MemoryPool}
 * before they allocate them.
 */
package io.quorate.api.common.memory;
