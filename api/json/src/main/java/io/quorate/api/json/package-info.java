/**
 * The two JSON mappings of the v3 API. {@code EtcdctlJson} writes the output of {@code etcdctl -w
 * json}. {@code GatewayJson} transcodes between the gateway's JSON and the protobuf wire format
 * without creating message objects, and {@code JsonValueScanner} splits a streamed request body
 * into JSON values.
 *
 * <p>Error messages match those of Go's {@code encoding/json} and {@code protojson}.
 */
package io.quorate.api.json;
