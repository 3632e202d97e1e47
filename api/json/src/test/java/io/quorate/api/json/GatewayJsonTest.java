package io.quorate.api.json;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;

import io.quorate.api.proto.Compare;
import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.Member;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchRequest;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Random;

/** The expected strings were recorded from etcd 3.7.3. */
final class GatewayJsonTest {
    private static final ResponseHeader HEADER =
            ResponseHeader.newBuilder()
                    .setClusterId(Long.parseUnsignedLong("17368989521238926805"))
                    .setMemberId(Long.parseUnsignedLong("17628310501313495538"))
                    .setRevision(4)
                    .setRaftTerm(2)
                    .build();

    private static String toJson(Message message) {
        byte[] empty = new byte[0];
        byte[] json =
                GatewayJson.of(message.getDescriptorForType())
                        .write(message.toByteArray(), empty, empty);
        return new String(json, StandardCharsets.UTF_8);
    }

    private static <B extends Message.Builder> B parse(String text, B builder)
            throws JsonException {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        JsonValueScanner scanner = new JsonValueScanner(bytes, bytes.length);
        assertTrue(scanner.next());
        byte[] serialized = GatewayJson.of(builder.getDescriptorForType()).parse(scanner);
        try {
            builder.mergeFrom(serialized);
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
        return builder;
    }

    @Test
    @Tag("GW-04")
    @Tag("GW-23")
    @Tag("SE-27")
    void writes64BitIntegersAsStrings() {
        var putResponse = PutResponse.newBuilder().setHeader(HEADER).build();
        assertEquals(
                "{\"header\":{\"cluster_id\":\"17368989521238926805\","
                        + "\"member_id\":\"17628310501313495538\",\"revision\":\"4\",\"raft_term\":\"2\"}}",
                toJson(putResponse));
        assertEquals(
                "{\"ID\":\"5\",\"TTL\":\"10\"}",
                toJson(LeaseGrantResponse.newBuilder().setID(5).setTTL(10).build()));
    }

    @Test
    @Tag("GW-24")
    void acceptsProtoAndCamelCaseNames() throws JsonException {
        var parsedBuilder =
                parse(
                        "{\"compare\":[{\"key\":\"Zm9v\",\"result\":\"EQUAL\",\"target\":\"CREATE\",\"create_revision\":\"0\"}],"
                                + "\"success\":[{\"requestPut\":{\"key\":\"Zm9v\",\"value\":\"YmFy\"}}]}",
                        TxnRequest.newBuilder());
        var expected =
                TxnRequest.newBuilder()
                        .addCompare(
                                Compare.newBuilder()
                                        .setKey(ByteString.copyFromUtf8("foo"))
                                        .setResult(Compare.CompareResult.EQUAL)
                                        .setTarget(Compare.CompareTarget.CREATE)
                                        .setCreateRevision(0))
                        .addSuccess(
                                RequestOp.newBuilder()
                                        .setRequestPut(
                                                PutRequest.newBuilder()
                                                        .setKey(ByteString.copyFromUtf8("foo"))
                                                        .setValue(ByteString.copyFromUtf8("bar"))))
                        .build();
        assertEquals(expected, parsedBuilder.build());
    }

    @ParameterizedTest
    @Tag("GW-05")
    @CsvSource(
            quoteCharacter = '`',
            value = {
                "`{\"key\":\"YQ\"}`",
                "`{\"key\":\"YQ==\",\"foo\":[1,{\"a\":2}]}`",
                "`{\"key\":\"YQ==\",\"sort_order\":\"X\"}`",
                "`{\"key\":\"YQ==\",\"limit\":null}`",
                "`\n{ \"key\" : \"\\u0059Q==\" }\n`",
            })
    void acceptsSameLenientInputAsEtcd(String text) throws JsonException {
        var parsedBuilder = parse(text, RangeRequest.newBuilder());
        assertEquals(
                RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build(),
                parsedBuilder.build());
    }

    @ParameterizedTest
    @Tag("GW-04")
    @CsvSource({
        "5,5",
        "\"5\",5",
        "1.0,1",
        "1e2,100",
        "-1,-1",
        "9223372036854775807,9223372036854775807"
    })
    void acceptsAllIntegerNotations(String text, long value) throws JsonException {
        var parsedBuilder = parse("{\"limit\":" + text + "}", RangeRequest.newBuilder());
        assertEquals(value, parsedBuilder.getLimit());
    }

    @Test
    @Tag("GW-04")
    void acceptsEnumNamesAndNumbers() throws JsonException {
        for (String order : List.of("\"DESCEND\"", "2", "2.0")) {
            var parsedBuilder = parse("{\"sortOrder\":" + order + "}", RangeRequest.newBuilder());
            assertEquals(RangeRequest.SortOrder.DESCEND, parsedBuilder.getSortOrder());
        }
        var unknownOrderRequest = parse("{\"sort_order\":7}", RangeRequest.newBuilder());
        assertEquals(7, unknownOrderRequest.getSortOrderValue());
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '`',
            delimiter = '|',
            value = {
                "{\"key\":\"YQ==\",\"limit\":\"1x\"}|proto: (line 1:23): invalid value for int64"
                        + " field limit: \"1x\"",
                "{\"key\":5}|proto: (line 1:8): invalid value for bytes field key: 5",
                "{\"key\":\"!!\"}|proto: (line 1:8): invalid value for bytes field key: \"!!\"",
                "{\"key\":\"YQ==\",\"limit\":1.5}|proto: (line 1:23): invalid value for int64 field"
                        + " limit: 1.5",
                "{\"keysOnly\":\"true\"}|proto: (line 1:13): invalid value for bool field keysOnly:"
                        + " \"true\"",
                "{\"limit\":99999999999999999999}|proto: (line 1:10): invalid value for int64 field"
                        + " limit: 99999999999999999999",
                "{\"key\":\"YQ==\",\"key\":\"YQ==\"}|proto: (line 1:15): duplicate field \"key\"",
                "{\"key\":\"YQ==\",\"range_end\":\"AA==\",\"rangeEnd\":\"AA==\"}|proto: (line"
                        + " 1:34): duplicate field \"rangeEnd\"",
                "null|proto: syntax error (line 1:1): unexpected token null",
                "[|unexpected EOF",
            })
    void errorMessagesMatchProtojson(String text, String message) {
        var error = assertThrows(JsonException.class, () -> parse(text, RangeRequest.newBuilder()));
        assertEquals(message, error.getMessage());
    }

    @Test
    @Tag("GW-24")
    void rejectsTwoFieldsOfOneof() {
        var error =
                assertThrows(
                        JsonException.class,
                        () ->
                                parse(
                                        "{\"create_request\":{},\"cancel_request\":{}}",
                                        WatchRequest.newBuilder()));
        assertEquals(
                "proto: (line 1:22): error parsing \"cancel_request\", oneof"
                        + " etcdserverpb.WatchRequest.request_union is already set",
                error.getMessage());
    }

    @Test
    void stringsRoundTripWithEscapes() throws JsonException {
        String name = "\"\\/\n\u0001<&>\u00e9\u20ac\ud83d\ude00";
        var member = Member.newBuilder().setName(name).build();
        assertEquals(
                "{\"name\":\"\\\"\\\\/\\n\\u0001<&>\u00e9\u20ac\ud83d\ude00\"}", toJson(member));
        assertEquals(member, parse(toJson(member), Member.newBuilder()).build());
        var unescapedMember = parse("{\"name\":\"\\u00e9\\ud83d\\ude00\\/\"}", Member.newBuilder());
        assertEquals("\u00e9\ud83d\ude00/", unescapedMember.getName());
    }

    @Test
    void acceptsLineWrappedBase64() throws JsonException {
        var parsedBuilder = parse("{\"key\":\"Zm9v\\nYmFy\\r\\n\"}", RangeRequest.newBuilder());
        assertEquals("foobar", parsedBuilder.getKey().toStringUtf8());
    }

    /** Repeated enums are packed on the wire. Responses of a newer server may contain them. */
    @Test
    void writesRepeatedEnumsByName() {
        var watchRequest =
                WatchCreateRequest.newBuilder()
                        .addFilters(WatchCreateRequest.FilterType.NOPUT)
                        .addFilters(WatchCreateRequest.FilterType.NODELETE)
                        .build();
        assertEquals("{\"filters\":[\"NOPUT\",\"NODELETE\"]}", toJson(watchRequest));
    }

    @Test
    void rejectsDeeplyNestedTransactions() {
        int levels = 2_000;
        String deeplyNestedJson =
                "{\"success\":[{\"request_txn\":".repeat(levels) + "{}" + "}]}".repeat(levels);
        var error =
                assertThrows(
                        JsonException.class,
                        () -> parse(deeplyNestedJson, TxnRequest.newBuilder()));
        assertEquals(
                "etcdserver: txn request is nested too deeply; the limit is 50 levels, so split the transaction",
                error.getMessage());
    }

    /** To reproduce a failure, run with {@code -Dseed=N}. */
    @Test
    @Tag("GW-04")
    void everyApiMessageRoundTrips() throws JsonException {
        long seed = Long.getLong("seed", System.nanoTime());
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        FileDescriptor rpcFile = RangeRequest.getDescriptor().getFile();
        for (Descriptor type : rpcFile.getMessageTypes()) {
            for (int i = 0; i < 30; i++) {
                Message message = randomMessage(type, random, 4);
                var parsedBuilder = DynamicMessage.newBuilder(type);
                parse(toJson(message), parsedBuilder);
                assertEquals(message, parsedBuilder.build(), () -> "seed " + seed);
            }
        }
    }

    private static Message randomMessage(Descriptor type, Random random, int depth) {
        var message = DynamicMessage.newBuilder(type);
        for (FieldDescriptor field : type.getFields()) {
            if (random.nextBoolean()
                    || depth == 0 && field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                continue;
            }
            if (field.isRepeated()) {
                for (int i = random.nextInt(3); i > 0; i--) {
                    message.addRepeatedField(field, randomValue(field, random, depth));
                }
            } else {
                message.setField(field, randomValue(field, random, depth));
            }
        }
        return message.build();
    }

    private static Object randomValue(FieldDescriptor field, Random random, int depth) {
        return switch (field.getJavaType()) {
            case INT -> random.nextInt();
            case LONG -> random.nextLong();
            case BOOLEAN -> random.nextBoolean();
            case STRING -> randomString(random);
            case BYTE_STRING -> {
                byte[] bytes = new byte[random.nextInt(20)];
                random.nextBytes(bytes);
                yield ByteString.copyFrom(bytes);
            }
            case ENUM -> {
                EnumDescriptor type = field.getEnumType();
                yield type.findValueByNumberCreatingIfUnknown(random.nextInt(6));
            }
            case MESSAGE -> randomMessage(field.getMessageType(), random, depth - 1);
            case FLOAT, DOUBLE -> throw new AssertionError(field);
        };
    }

    private static String randomString(Random random) {
        StringBuilder text = new StringBuilder();
        for (int i = random.nextInt(12); i > 0; i--) {
            int c = random.nextBoolean() ? random.nextInt(128) : random.nextInt(0x1_0000);
            text.append(Character.isSurrogate((char) c) ? '\u20ac' : (char) c);
        }
        return text.toString();
    }

    private static String toStreamedJson(Descriptor type, byte[] serialized) throws IOException {
        var json = new ByteArrayOutputStream();
        byte[] lastChunk =
                GatewayJson.of(type)
                        .write(
                                new ByteArrayInputStream(serialized),
                                new byte[0],
                                new byte[0],
                                chunk -> {
                                    assertTrue(chunk.length < 2 * GatewayJson.CHUNK_BYTES);
                                    json.writeBytes(chunk);
                                });
        assertTrue(lastChunk.length < 2 * GatewayJson.CHUNK_BYTES);
        json.writeBytes(lastChunk);
        return json.toString(StandardCharsets.UTF_8);
    }

    @Test
    void largeValuesAndLongListsAreStreamedInBoundedChunks() throws IOException {
        byte[] value = new byte[200_000];
        new Random(1).nextBytes(value);
        var response = RangeResponse.newBuilder().setCount(3);
        response.addKvsBuilder().setValue(ByteString.copyFrom(value));
        for (int i = 0; i < 50_000; i++) response.addKvsBuilder();

        assertEquals(
                "{\"kvs\":[{\"value\":\"%s\"}%s],\"count\":\"3\"}"
                        .formatted(Base64.getEncoder().encodeToString(value), ",{}".repeat(50_000)),
                toStreamedJson(RangeResponse.getDescriptor(), response.build().toByteArray()));
    }

    @Test
    void longStringIsEscapedAcrossChunks() throws IOException {
        Member member = Member.newBuilder().setName("\u20ac\u0001\"".repeat(30_000)).build();

        assertEquals(
                "{\"name\":\"" + "\u20ac\\u0001\\\"".repeat(30_000) + "\"}",
                toStreamedJson(Member.getDescriptor(), member.toByteArray()));
    }

    @Test
    void streamThatEndsWithinANestedMessageFails() {
        byte[] serialized = PutResponse.newBuilder().setHeader(HEADER).build().toByteArray();

        for (int length = 1; length < serialized.length; length++) {
            byte[] truncated = Arrays.copyOf(serialized, length);
            assertThrows(
                    IOException.class,
                    () -> toStreamedJson(PutResponse.getDescriptor(), truncated));
        }
    }
}
