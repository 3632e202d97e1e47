package io.quorate.api.http.grpc.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.ArrayList;
import java.util.List;

/** Tests the order of a handler's callbacks. */
@Timeout(60)
final class HandlerCallTest {
    private final List<String> events = new ArrayList<>();
    private final TestCall call = new TestCall();
    private int readyRepeats;

    @Test
    void readyCallbacksTakeTurnsWithRequests() {
        readyRepeats = 3;
        call.signalReady();
        call.signalReady();
        call.request(2);
        call.send("a");
        call.send("b");
        call.halfClose();
        call.runOn(Runnable::run);
        assertEquals(List.of("ready", "a", "ready", "b", "ready", "halfClose", "ready"), events);
    }

    @Test
    void firstEndingWinsAndDropsPendingRequests() {
        call.runOn(Runnable::run);
        call.request(1);
        call.send("a");
        call.send("b");
        call.halfClose();
        call.close(Status.OK, new Metadata());
        assertFalse(call.tryCancel(Status.CANCELLED));
        call.request(1);
        assertEquals(List.of("a", "complete"), events);
    }

    @Test
    void interruptCancelsACallOnThisThread() {
        call.request(1);
        call.queueRequest(Thread.currentThread()::interrupt, 0);
        call.runOnThisThread();
        assertTrue(Thread.interrupted());
        assertEquals(List.of("cancel"), events);
    }

    private final class TestCall extends HandlerCall<String, String> {
        TestCall() {
            super(null, Attributes.EMPTY, Integer.MAX_VALUE);
            start((_, _) -> new RecordingListener(), new Metadata());
        }

        void send(String request) {
            queueRequest(() -> listener().onMessage(request), 0);
        }

        @Override
        protected void invoke(Runnable callback) {
            callback.run();
        }

        @Override
        protected void finish(Runnable lastCallback) {
            lastCallback.run();
        }

        @Override
        public void sendMessage(String message) {}
    }

    private final class RecordingListener extends ServerCall.Listener<String> {
        @Override
        public void onReady() {
            events.add("ready");
            if (readyRepeats-- > 0) call.signalReady();
        }

        @Override
        public void onMessage(String message) {
            events.add(message);
        }

        @Override
        public void onHalfClose() {
            events.add("halfClose");
        }

        @Override
        public void onComplete() {
            events.add("complete");
        }

        @Override
        public void onCancel() {
            events.add("cancel");
        }
    }
}
