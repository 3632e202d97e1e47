/** The content of a cache, and the changes that its listeners have yet to receive. */
package io.quorate.api.client.cache;
