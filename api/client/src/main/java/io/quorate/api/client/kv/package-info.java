/** Orders the updates that the threads of one client make to a key. */
package io.quorate.api.client.kv;
