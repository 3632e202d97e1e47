package io.quorate.transport.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.spi.transport.TransportHandler;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;

class GuardedHandlerTest {
    @Test
    void snapshotAfterCloseIsRejected() throws IOException {
        List<String> calls = new ArrayList<>();
        TransportHandler recorder =
                (TransportHandler)
                        Proxy.newProxyInstance(
                                TransportHandler.class.getClassLoader(),
                                new Class<?>[] {TransportHandler.class},
                                (proxy, method, arguments) ->
                                        calls.add(method.getName() + " from " + arguments[0]));
        GuardedHandler handler = new GuardedHandler(recorder);
        handler.onSnapshot(1, new byte[0], InputStream.nullInputStream());

        handler.close();

        assertThrows(
                IOException.class,
                () -> handler.onSnapshot(2, new byte[0], InputStream.nullInputStream()));
        assertEquals(List.of("onSnapshot from 1"), calls);
    }
}
