/**
 * Notices changes of keys for the recipes: quickly with a shared watch stream, and reliably by
 * polling.
 */
package io.quorate.api.client.watch;
