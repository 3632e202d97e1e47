package io.quorate.api.json;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * What JSON and the wire have to know of a type of message, looked up once, so that a message goes
 * from one to the other without reflection and without an object for each field. Immutable.
 */
final class MessageSchema {
    private static final Map<Descriptor, MessageSchema> CACHE = new ConcurrentHashMap<>();

    private final List<Field> fields;

    /** By number; null where there is none. */
    private final Field[] byNumber;

    private MessageSchema(Descriptor type) {
        this.fields = type.getFields().stream().map(Field::new).toList();
        if (fields.size() > Long.SIZE) {
            throw new IllegalArgumentException(type.getFullName() + ": more than 64 fields");
        }
        int maxNumber = fields.stream().mapToInt(field -> field.number).max().orElse(0);
        this.byNumber = new Field[maxNumber + 1];
        fields.forEach(field -> byNumber[field.number] = field);
    }

    /**
     * @throws IllegalArgumentException for a message with a field of a type that the API does not
     *     use
     */
    static MessageSchema of(Descriptor type) {
        return CACHE.computeIfAbsent(type, MessageSchema::new);
    }

    /** The field of that number; null for none. */
    Field field(int number) {
        return number < byNumber.length ? byNumber[number] : null;
    }

    /** The field that is called so, in the {@code .proto} file or in camelCase; null for none. */
    Field field(byte[] input, int from, int to) {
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

    /** The ways in which a value stands on the wire and in JSON. */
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

        /** Whether it is a varint; the others have a length before them. */
        final boolean varint;

        Kind(boolean varint) {
            this.varint = varint;
        }

        /** Whether it holds every number of up to 18 digits. */
        boolean is64Bit() {
            return this == INT64 || this == UINT64;
        }

        /** Whether a number is in its range. */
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
                                field.getFullName() + ": the API has no " + field.getType());
            };
        }
    }

    /** One field. */
    static final class Field {
        private static final int VARINT = 0;
        private static final int LENGTH_DELIMITED = 2;

        final int number;

        /** A bit for each field of the message. */
        final long bit;

        final Kind kind;
        final boolean repeated;

        /** What stands before its value on the wire. */
        final int tag;

        /** What stands before its value in JSON: {@code "name":}. */
        final byte[] quotedName;

        /** As messages about it name it. */
        final String camelCaseName;

        /** A bit for each one-of of the message; 0 for a field that is in none. */
        final long oneofBit;

        /** The full name of its one-of, or an empty text. */
        final String oneofName;

        private final byte[] protoName;
        private final byte[] jsonName;
        private final FieldDescriptor descriptor;
        private final Map<Integer, byte[]> quotedEnumNames = new HashMap<>();
        private final Map<String, Integer> enumNumbers = new HashMap<>();

        /** Null until it is asked for, because a message may hold itself. */
        private MessageSchema message;

        private Field(FieldDescriptor descriptor) {
            this.descriptor = descriptor;
            this.number = descriptor.getNumber();
            this.bit = 1L << descriptor.getIndex();
            this.kind = Kind.of(descriptor);
            this.repeated = descriptor.isRepeated();
            this.tag = number << 3 | (kind.varint ? VARINT : LENGTH_DELIMITED);
            OneofDescriptor oneof = descriptor.getRealContainingOneof();
            this.oneofBit = oneof == null ? 0 : 1L << oneof.getIndex();
            this.oneofName = oneof == null ? "" : oneof.getFullName();
            this.camelCaseName = descriptor.getJsonName();
            this.protoName = descriptor.getName().getBytes(StandardCharsets.UTF_8);
            this.jsonName = camelCaseName.getBytes(StandardCharsets.UTF_8);
            this.quotedName = quoted(descriptor.getName(), ":");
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

        /** The shape of the message that it holds. */
        MessageSchema message() {
            MessageSchema cached = message;
            if (cached == null) {
                cached = MessageSchema.of(descriptor.getMessageType());
                message = cached;
            }
            return cached;
        }

        /** The name of an enum's value in quotes; empty for a number without one. */
        Optional<byte[]> quotedEnumName(int value) {
            return Optional.ofNullable(quotedEnumNames.get(value));
        }

        /** The number of an enum's value; empty for a name that it has not. */
        Optional<Integer> enumNumber(String name) {
            return Optional.ofNullable(enumNumbers.get(name));
        }
    }
}
