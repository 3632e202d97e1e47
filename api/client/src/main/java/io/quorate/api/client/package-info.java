/**
 * Java client for the etcd v3 API. {@link io.quorate.api.client.Client} is the entry point and
 * provides one facade per service, such as {@link io.quorate.api.client.KvClient} and {@link
 * io.quorate.api.client.LeaseClient}. Requests and responses are the generated protobuf messages.
 *
 * <p>The client is thread-safe and its methods block. It balances requests across endpoints, leaves
 * a member that is down, frozen or cut off, and retries a write only if the write has certainly not
 * been processed.
 */
package io.quorate.api.client;
