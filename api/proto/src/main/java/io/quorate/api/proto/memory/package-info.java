/** Estimates of the heap that messages occupy, for memory budgets. Not a public API. */
package io.quorate.api.proto.memory;
