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
 * API messages as the JSON of {@code etcdctl -w json} (CT-08); {@link GatewayJson} has the other
 * shape that etcd knows. In both fields are named as in the {@code .proto} files ({@code
 * range_end}, {@code TTL}, {@code peerURLs}) and stand in their order, bytes are standard base64,
 * and fields with their default are left out.
 *
 * <table>
 *   <caption>What differs</caption>
 *   <tr><th></th><th>{@code etcdctl}</th><th>{@code /v3}</th></tr>
 *   <tr><td>64-bit integers</td><td>numbers</td><td>decimal strings</td></tr>
 *   <tr><td>enums</td><td>numbers</td><td>names</td></tr>
 *   <tr><td>one-of</td><td>an object named after it</td><td>the field itself</td></tr>
 *   <tr><td>in strings {@code < > &}</td><td>escaped</td><td>as they are</td></tr>
 * </table>
 */
public final class EtcdctlJson {
    private EtcdctlJson() {}

    /** The shape of {@code etcdctl -w json}, without a line end. */
    public static String toJson(Message message) {
        JsonWriter json = JsonWriter.goCompatible();
        write(message, json);
        return json.toString();
    }

    /** As {@link #toJson}, as a value of a larger text. */
    public static void write(Message message, JsonWriter json) {
        json.beginObject();
        writeMessageFields(message, json);
        json.endObject();
    }

    /**
     * As {@link #write} without the braces: for answers that etcd's client flattens into an object
     * of its own.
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
     * A one-of is a Go interface without a JSON tag: an object with the Go name, in it the chosen
     * field with its Go name. The responses of a transaction etcdctl writes by a type of its own,
     * with the names of the {@code .proto} file.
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
        StringBuilder camel = new StringBuilder(name.length());
        boolean upper = true;
        for (int i = 0; i < name.length(); i++) {
            char c = name.charAt(i);
            if (c == '_') {
                upper = true;
            } else {
                camel.append(upper ? Character.toUpperCase(c) : c);
                upper = false;
            }
        }
        return camel.toString();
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
