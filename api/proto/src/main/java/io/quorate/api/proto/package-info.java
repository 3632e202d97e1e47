/**
 * The etcd v3 API as generated protobuf messages and gRPC stubs. Names and field numbers match etcd
 * 3.7, so the wire format is identical.
 */
package io.quorate.api.proto;
