/**
 * What all features of the client share: calls and streams that fail with the public exceptions,
 * waits, the operations of transactions, and the threads for callbacks.
 */
package io.quorate.api.client.call;
