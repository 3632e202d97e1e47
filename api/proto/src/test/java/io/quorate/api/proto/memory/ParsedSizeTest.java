package io.quorate.api.proto.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileOptions;
import com.google.protobuf.Message;

import io.quorate.api.proto.Compare;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.StatusRequest;
import io.quorate.api.proto.TxnRequest;

import org.junit.jupiter.api.Test;

import java.util.Arrays;

final class ParsedSizeTest {
    private static long overhead(Message message) {
        return ParsedSize.estimate(message.getDescriptorForType(), message.toByteArray())
                - message.getSerializedSize();
    }

    private static TxnRequest txnWithEmptyCompares(int count) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = 0; i < count; i++) txn.addCompare(Compare.getDefaultInstance());
        return txn.build();
    }

    @Test
    void valueThatLooksLikeAMessageIsOneField() {
        ByteString value = txnWithEmptyCompares(1000).toByteString();
        assertEquals(96, overhead(PutRequest.newBuilder().setValue(value).build()));
    }

    @Test
    void nestedFieldsAreCounted() {
        RequestOp nested = RequestOp.newBuilder().setRequestTxn(txnWithEmptyCompares(1000)).build();
        assertEquals(1002 * 96 + 512, overhead(TxnRequest.newBuilder().addSuccess(nested).build()));
    }

    @Test
    void unknownFieldsAreCounted() {
        byte[] message = txnWithEmptyCompares(1000).toByteArray();
        assertEquals(
                2000 + 1000 * 384, ParsedSize.estimate(StatusRequest.getDescriptor(), message));
    }

    @Test
    void fieldsBeforeAnErrorAreCounted() {
        byte[] message = Arrays.copyOf(txnWithEmptyCompares(1000).toByteArray(), 1999);
        assertTrue(ParsedSize.estimate(TxnRequest.getDescriptor(), message) > 999 * 96);
    }

    @Test
    void fieldsOfATruncatedMessageAreCounted() {
        RequestOp nested = RequestOp.newBuilder().setRequestTxn(txnWithEmptyCompares(1000)).build();
        byte[] message = Arrays.copyOf(nested.toByteArray(), 2001);
        assertTrue(ParsedSize.estimate(RequestOp.getDescriptor(), message) > 999 * 96);
    }

    @Test
    void emptyMessageOfAWideTypeCostsMore() {
        var file = FileDescriptorProto.newBuilder().setOptions(FileOptions.getDefaultInstance());
        assertTrue(overhead(file.build()) > 96);
    }

    @Test
    void operationsOfBothBranchesIncludeTheirResults() {
        RequestOp op = RequestOp.getDefaultInstance();
        assertEquals(
                2 * (96 + 512),
                overhead(TxnRequest.newBuilder().addSuccess(op).addFailure(op).build()));
    }
}
