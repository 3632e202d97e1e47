/**
 * The transport of the client: connections, logins and retries. Quorate's programs share it, and
 * applications cannot see it.
 */
package io.quorate.api.client.rpc;
