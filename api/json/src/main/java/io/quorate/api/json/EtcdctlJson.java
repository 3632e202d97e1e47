package io.quorate.api.json;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Message;

import io.quorate.api.common.JsonWriter;

import java.util.List;

/**
 * Writes API messages as the JSON of {@code etcdctl -w json}. {@link GatewayJson} implements etcd's
 * other JSON mapping. In both, fields have the names ({@code range_end}, {@code TTL}, {@code
 * peerURLs}) and the order of the {@code .proto} files, bytes are standard base64, and fields with
 * default values are omitted.
 *
 * <table>
 *  <caption>Differences between the mappings</caption> <tr><th></th><th>{@code etcdctl}</th><th>{@code /v3}</th></tr> <tr><td>64-bit integers</td><td>numbers</td><td>decimal strings</td></tr> <tr><td>enums</td><td>numbers</td><td>names</td></tr> <tr><td>oneof</td><td>an object named after the oneof</td><td>the field itself</td></tr> <tr><td>{@code < > &} in strings</td><td>escaped</td><td>not escaped</td></tr>
 * </table>
 */
public final class EtcdctlJson {
    private EtcdctlJson() {}

    /** Writes a message as a JSON object within a larger document. */
    public static void write(Message message, JsonWriter json) {
        json.beginObject();
        writeMessageFields(message, json);
        json.endObject();
    }

    /**
     * Writes the fields of a message without the enclosing braces, for responses that etcd's client
     * embeds in a wrapper struct.
     */
    public static void writeFields(Message message, JsonWriter json) {
        writeMessageFields(message, json);
    }

    private static void writeMessageFields(Message message, JsonWriter json) {
        Descriptor type = message.getDescriptorForType();
        List<FieldDescriptor> fields = type.getFields();
        for (int i = 0; i < fields.size(); i++) {
            FieldDescriptor field = fields.get(i);
            OneofDescriptor oneof = field.getRealContainingOneof();
            if (oneof != null) {
                if (oneof.getField(0) == field) {
                    writeOneof(message, oneof, json);
                }
            } else if (field.isRepeated()) {
                writeRepeated(message, field, json);
            } else if (message.hasField(field)) {
                json.name(field.getName());
                writeValue(field, message.getField(field), json);
            }
        }
    }

    private static void writeRepeated(Message message, FieldDescriptor field, JsonWriter json) {
        int count = message.getRepeatedFieldCount(field);
        if (count == 0) {
            return;
        }
        json.name(field.getName()).beginArray();
        for (int i = 0; i < count; i++) {
            writeValue(field, message.getRepeatedField(field, i), json);
        }
        json.endArray();
    }

    /**
     * In Go, a oneof is an interface field without a JSON tag. It is written as an object with the
     * oneof's Go name, which contains the field that is set, also under its Go name. For
     * transaction responses, etcdctl uses its own type, which has the {@code .proto} field names.
     */
    private static void writeOneof(Message message, OneofDescriptor oneof, JsonWriter json) {
        boolean isResponseOp =
                oneof.getContainingType().getFullName().equals("etcdserverpb.ResponseOp");
        FieldDescriptor setField = message.getOneofFieldDescriptor(oneof);
        json.name(goName(oneof.getName()));
        if (setField == null) {
            if (isResponseOp) {
                json.beginObject().endObject();
            } else {
                json.nullValue();
            }
            return;
        }
        json.beginObject();
        json.name(isResponseOp ? setField.getName() : goName(setField.getName()));
        writeValue(setField, message.getField(setField), json);
        json.endObject();
    }

    private static String goName(String name) {
        StringBuilder camelCaseName = new StringBuilder(name.length());
        boolean capitalizeNext = true;
        for (int i = 0; i < name.length(); i++) {
            char c = name.charAt(i);
            if (c == '_') {
                capitalizeNext = true;
            } else {
                camelCaseName.append(capitalizeNext ? Character.toUpperCase(c) : c);
                capitalizeNext = false;
            }
        }
        return camelCaseName.toString();
    }

    private static void writeValue(FieldDescriptor field, Object value, JsonWriter json) {
        switch (field.getType()) {
            case INT64, SINT64, SFIXED64 -> json.value((long) value);
            case UINT64, FIXED64 -> json.unsigned((long) value);
            case INT32, SINT32, SFIXED32 -> json.value((int) value);
            case UINT32, FIXED32 -> json.value(Integer.toUnsignedLong((int) value));
            case BOOL -> json.value((boolean) value);
            case STRING -> json.value((String) value);
            case BYTES -> json.value(((ByteString) value).toByteArray());
            case ENUM -> json.value(((EnumValueDescriptor) value).getNumber());
            case MESSAGE, GROUP -> {
                json.beginObject();
                writeMessageFields((Message) value, json);
                json.endObject();
            }
            case DOUBLE, FLOAT ->
                    throw new IllegalArgumentException(
                            field.getFullName() + ": the API has no floating-point fields");
        }
    }
}
