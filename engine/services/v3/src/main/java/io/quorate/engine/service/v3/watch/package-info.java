/**
 * The Watch service: per-stream sending with backpressure, progress notifications, and response
 * encoding that reuses serialized events.
 */
package io.quorate.engine.service.v3.watch;
