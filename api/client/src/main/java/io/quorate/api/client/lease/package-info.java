/** Renews leases, and keeps sessions and registered keys alive. */
package io.quorate.api.client.lease;
