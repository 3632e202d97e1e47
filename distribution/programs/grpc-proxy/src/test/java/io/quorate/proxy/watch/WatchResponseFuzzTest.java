package io.quorate.proxy.watch;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.api.proto.WatchResponse;
import io.quorate.fuzz.FuzzTarget;

import org.junit.jupiter.api.Test;

import java.util.List;

/** Fuzz target for the proxy's partial parsing of watch responses. */
class WatchResponseFuzzTest {
    @FuzzTarget(
            allowedExceptions = InvalidProtocolBufferException.class,
            saveGeneratedInputs = false)
    void response(byte[] input) throws InvalidProtocolBufferException {
        EncodedEvents events = UpstreamWatchResponse.parse(input).events();
        EncodedEvents lastRevisionEvents = events.startingAt(events.lastRevision());
        assertTrue(lastRevisionEvents.firstRevision() >= events.lastRevision());
    }

    @Test
    void eventWithoutRevisionBetweenOthersIsRejected() throws InvalidProtocolBufferException {
        var response = WatchResponse.parseFrom(responseSeeds().getFirst()).toBuilder();
        response.getEventsBuilder(1).getKvBuilder().clearModRevision();
        byte[] bytes = response.build().toByteArray();
        assertThrows(
                InvalidProtocolBufferException.class, () -> UpstreamWatchResponse.parse(bytes));
    }

    static List<byte[]> responseSeeds() {
        var response = WatchResponse.newBuilder().setWatchId(1);
        response.getHeaderBuilder().setRevision(4);
        for (int revision = 2; revision <= 4; revision++) {
            var kv = response.addEventsBuilder().getKvBuilder();
            kv.setKey(ByteString.copyFromUtf8("k")).setModRevision(revision);
        }
        return List.of(response.build().toByteArray());
    }
}
