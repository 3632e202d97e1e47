/** Keeps the recipes running: it repeats their rounds with backoff, and suspends and stops them. */
package io.quorate.api.client.worker;
