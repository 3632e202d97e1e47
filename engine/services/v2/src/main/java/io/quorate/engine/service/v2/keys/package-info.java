/**
 * The {@code /v2/keys} endpoint: reads, writes and watches. Ordinary requests take a fast path that
 * bypasses Jersey; both paths share one service.
 */
package io.quorate.engine.service.v2.keys;
