package io.quorate.engine.console;

/** One asking of a {@link Question}: about what, for which user, and at what cost. */
record Inquiry(Arguments arguments, Viewer viewer, Effort effort) {}
