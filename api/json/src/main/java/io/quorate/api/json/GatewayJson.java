package io.quorate.api.json;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;

import java.io.IOException;
import java.io.InputStream;
import java.util.function.Consumer;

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
    /** The size at which a streamed message is split. A chunk may be a few kilobytes larger. */
    public static final int CHUNK_BYTES = 32 << 10;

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
        try {
            new GatewayJsonWriter(CodedInputStream.newInstance(serializedMessage), json, null)
                    .write(schema);
        } catch (IOException e) {
            throw new IllegalArgumentException("invalid protobuf message", e);
        }
        json.put(suffix);
        return json.toByteArray();
    }

    /**
     * Like {@link #write(byte[], byte[], byte[])}, for a message of any size, in constant memory.
     *
     * @param serializedMessage read to its end, but not closed; at most 2 GiB
     * @param chunks receives the output as it is produced, except for the last chunk
     * @return the last chunk, which is never empty
     * @throws IOException if the stream fails or ends within a field
     */
    public byte[] write(
            InputStream serializedMessage, byte[] prefix, byte[] suffix, Consumer<byte[]> chunks)
            throws IOException {
        ByteOutput json = new ByteOutput(CHUNK_BYTES + GatewayJsonWriter.MAX_SLICE_JSON_BYTES);
        json.put(prefix);
        new GatewayJsonWriter(CodedInputStream.newInstance(serializedMessage), json, chunks)
                .write(schema);
        json.put(suffix);
        return json.take();
    }
}
