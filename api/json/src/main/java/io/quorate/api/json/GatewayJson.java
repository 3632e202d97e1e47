package io.quorate.api.json;

import com.google.protobuf.Descriptors.Descriptor;

/**
 * Transcodes one message type between the protobuf wire format and the JSON of etcd's {@code /v3}
 * gateway, without allocating an object per field. {@link EtcdctlJson} lists the differences from
 * the JSON of {@code etcdctl}.
 *
 * <p>The parser also accepts camelCase names, integers as numbers or strings, enums as numbers, and
 * URL-safe or unpadded base64. It ignores unknown fields.
 *
 * <p>Thread-safe.
 */
public final class GatewayJson {
    private final MessageSchema schema;

    private GatewayJson(MessageSchema schema) {
        this.schema = schema;
    }

    /**
     * Returns the codec for a message type.
     *
     * @throws IllegalArgumentException if the message has a field type that the API does not use,
     *     such as floating point
     */
    public static GatewayJson of(Descriptor type) {
        return new GatewayJson(MessageSchema.of(type));
    }

    /**
     * Parses the value at which {@link JsonValueScanner#next} stopped.
     *
     * @return the serialized message
     * @throws JsonException with protojson's message, if the value does not match the message type
     */
    public byte[] parse(JsonValueScanner scanner) throws JsonException {
        return new GatewayJsonParser(scanner.buffer(), scanner.valueStart(), scanner.valueEnd())
                .parse(schema);
    }

    /**
     * Returns a message as UTF-8 JSON without whitespace.
     *
     * @param serializedMessage the message as serialized by protobuf
     * @param prefix bytes to write before the JSON
     * @param suffix bytes to write after the JSON
     */
    public byte[] write(byte[] serializedMessage, byte[] prefix, byte[] suffix) {
        // Base64 enlarges keys and values by a third, and field names dominate small messages.
        int estimatedBytes = prefix.length + suffix.length + serializedMessage.length * 3 / 2 + 160;
        ByteOutput json = new ByteOutput(estimatedBytes);
        json.put(prefix);
        new GatewayJsonWriter(serializedMessage, json).write(schema);
        json.put(suffix);
        return json.toByteArray();
    }
}
