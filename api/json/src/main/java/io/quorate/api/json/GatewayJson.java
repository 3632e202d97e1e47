package io.quorate.api.json;

import com.google.protobuf.Descriptors.Descriptor;

/**
 * The JSON of one type of message as etcd's gateway has it ({@code /v3}, GW-04), from and to the
 * wire form, so that what is served needs no object for each field. What differs from {@code
 * etcdctl}'s shape stands at {@link EtcdctlJson}.
 *
 * <p>Read are also: names in camelCase, integers as numbers and as strings, enums as numbers,
 * base64 of the URL kind and without padding; unknown fields are ignored (GW-05, GW-24).
 *
 * <p>Thread-safe.
 */
public final class GatewayJson {
    private final MessageSchema schema;

    private GatewayJson(MessageSchema schema) {
        this.schema = schema;
    }

    /**
     * @throws IllegalArgumentException for a message with fields of a kind that the API has not,
     *     such as floating-point numbers
     */
    public static GatewayJson of(Descriptor type) {
        return new GatewayJson(MessageSchema.of(type));
    }

    /**
     * Reads the value that {@link JsonValueScanner#next} has found.
     *
     * @return the message in its wire form
     * @throws JsonException in protojson's words, for a value that is not such a message
     */
    public byte[] parse(JsonValueScanner value) throws JsonException {
        return new GatewayJsonParser(value.buffer(), value.valueStart(), value.valueEnd())
                .parse(schema);
    }

    /**
     * Writes a message in UTF-8, without white space.
     *
     * @param serialized its wire form, as protobuf writes it
     * @param prefix what stands before it in the text, and {@code suffix} what behind it
     */
    public byte[] write(byte[] serialized, byte[] prefix, byte[] suffix) {
        // Keys and values grow by a third, small messages by their names.
        int estimatedBytes = prefix.length + suffix.length + serialized.length * 3 / 2 + 160;
        ByteOutput json = new ByteOutput(estimatedBytes);
        json.put(prefix);
        new GatewayJsonWriter(serialized, json).write(schema);
        json.put(suffix);
        return json.toByteArray();
    }
}
