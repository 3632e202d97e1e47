package io.quorate.api.json;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;

import org.jspecify.annotations.Nullable;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Precomputed metadata of a message type, for transcoding between JSON and the wire format without
 * reflection or per-field allocation. Immutable.
 */
final class MessageSchema {
    private static final Map<Descriptor, MessageSchema> CACHE = new ConcurrentHashMap<>();

    private final List<Field> fields;

    /** Indexed by field number; null for unused numbers. */
    private final Field[] fieldsByNumber;

    private MessageSchema(Descriptor type) {
        this.fields = type.getFields().stream().map(Field::new).toList();
        if (fields.size() > Long.SIZE) {
            throw new IllegalArgumentException(type.getFullName() + ": more than 64 fields");
        }
        int maxNumber = fields.stream().mapToInt(field -> field.number).max().orElse(0);
        this.fieldsByNumber = new Field[maxNumber + 1];
        fields.forEach(field -> fieldsByNumber[field.number] = field);
    }

    /**
     * Returns the cached schema of a message type.
     *
     * @throws IllegalArgumentException if the message has a field type that the API does not use
     */
    static MessageSchema of(Descriptor type) {
        return CACHE.computeIfAbsent(type, MessageSchema::new);
    }

    /** Returns the field with the given number, or null. */
    @Nullable Field field(int number) {
        return number < fieldsByNumber.length ? fieldsByNumber[number] : null;
    }

    /** Returns the field with the given {@code .proto} or camelCase name, or null. */
    @Nullable Field field(byte[] input, int from, int to) {
        for (Field field : fields) {
            if (nameEquals(field.protoName, input, from, to)
                    || nameEquals(field.jsonName, input, from, to)) {
                return field;
            }
        }
        return null;
    }

    private static boolean nameEquals(byte[] name, byte[] input, int from, int to) {
        return name.length == to - from && Arrays.equals(name, 0, name.length, input, from, to);
    }

    /** The field types that the API uses. */
    enum Kind {
        INT32(true),
        UINT32(true),
        INT64(true),
        UINT64(true),
        BOOL(true),
        ENUM(true),
        STRING(false),
        BYTES(false),
        MESSAGE(false);

        /** Whether the wire type is varint. Otherwise it is length-delimited. */
        final boolean varint;

        Kind(boolean varint) {
            this.varint = varint;
        }

        /** Returns whether this is a 64-bit type, which holds any number of up to 18 digits. */
        boolean is64Bit() {
            return this == INT64 || this == UINT64;
        }

        /** Returns whether a number is within the range of this type. */
        boolean inRange(BigInteger number) {
            return switch (this) {
                case INT32, ENUM -> number.bitLength() < Integer.SIZE;
                case UINT32 -> number.signum() >= 0 && number.bitLength() <= Integer.SIZE;
                case INT64 -> number.bitLength() < Long.SIZE;
                case UINT64 -> number.signum() >= 0 && number.bitLength() <= Long.SIZE;
                case BOOL, STRING, BYTES, MESSAGE -> false;
            };
        }

        private static Kind of(FieldDescriptor field) {
            return switch (field.getType()) {
                case INT32 -> INT32;
                case UINT32 -> UINT32;
                case INT64 -> INT64;
                case UINT64 -> UINT64;
                case BOOL -> BOOL;
                case ENUM -> ENUM;
                case STRING -> STRING;
                case BYTES -> BYTES;
                case MESSAGE -> MESSAGE;
                case DOUBLE, FLOAT, SINT32, SINT64, FIXED32, FIXED64, SFIXED32, SFIXED64, GROUP ->
                        throw new IllegalArgumentException(
                                field.getFullName()
                                        + ": unsupported field type "
                                        + field.getType());
            };
        }
    }

    /** The metadata of one field. */
    static final class Field {
        private static final int VARINT = 0;
        private static final int LENGTH_DELIMITED = 2;

        final int number;

        /** A bit mask that identifies this field within its message. */
        final long fieldBit;

        final Kind kind;
        final boolean repeated;

        /** The wire tag: field number and wire type. */
        final int tag;

        /** The JSON prefix of a value: {@code "name":}. */
        final byte[] jsonKeyPrefix;

        /** The name used in error messages. */
        final String camelCaseName;

        /**
         * A bit mask that identifies the enclosing oneof within the message; 0 if there is none.
         */
        final long oneofBit;

        /** The full name of the enclosing oneof; empty if there is none. */
        final String oneofName;

        private final byte[] protoName;
        private final byte[] jsonName;
        private final FieldDescriptor descriptor;
        private final Map<Integer, byte[]> quotedEnumNames = new HashMap<>();
        private final Map<String, Integer> enumNumbers = new HashMap<>();

        /** Initialized lazily, because message types can be recursive. */
        private @Nullable MessageSchema messageSchema;

        private Field(FieldDescriptor descriptor) {
            this.descriptor = descriptor;
            this.number = descriptor.getNumber();
            this.fieldBit = 1L << descriptor.getIndex();
            this.kind = Kind.of(descriptor);
            this.repeated = descriptor.isRepeated();
            this.tag = number << 3 | (kind.varint ? VARINT : LENGTH_DELIMITED);
            OneofDescriptor oneof = descriptor.getRealContainingOneof();
            this.oneofBit = oneof == null ? 0 : 1L << oneof.getIndex();
            this.oneofName = oneof == null ? "" : oneof.getFullName();
            this.camelCaseName = descriptor.getJsonName();
            this.protoName = descriptor.getName().getBytes(StandardCharsets.UTF_8);
            this.jsonName = camelCaseName.getBytes(StandardCharsets.UTF_8);
            this.jsonKeyPrefix = quoted(descriptor.getName(), ":");
            if (kind == Kind.ENUM) {
                for (EnumValueDescriptor value : descriptor.getEnumType().getValues()) {
                    quotedEnumNames.put(value.getNumber(), quoted(value.getName(), ""));
                    enumNumbers.put(value.getName(), value.getNumber());
                }
            }
        }

        private static byte[] quoted(String name, String suffix) {
            return ('"' + name + '"' + suffix).getBytes(StandardCharsets.UTF_8);
        }

        /** Returns the schema of this field's message type. */
        MessageSchema messageSchema() {
            MessageSchema cachedSchema = messageSchema;
            if (cachedSchema == null) {
                cachedSchema = MessageSchema.of(descriptor.getMessageType());
                messageSchema = cachedSchema;
            }
            return cachedSchema;
        }

        /** Returns the quoted name of an enum number, or empty if the number is unknown. */
        Optional<byte[]> quotedEnumName(int value) {
            return Optional.ofNullable(quotedEnumNames.get(value));
        }

        /** Returns the number of an enum name, or empty if the name is unknown. */
        Optional<Integer> enumNumber(String name) {
            return Optional.ofNullable(enumNumbers.get(name));
        }
    }
}
