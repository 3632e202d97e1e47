package io.quorate.transport.tcp;

import io.quorate.spi.transport.TransportHandler;
import io.quorate.spi.transport.TransportProvider;
import io.quorate.transport.tcp.InterceptedTransport.Interceptor;

import org.junit.jupiter.api.Tag;

import java.util.HashMap;
import java.util.Map;

/** Verifies that the TCK accepts a transport that omits what the SPI does not require. */
@Tag("nightly")
final class MinimalTransportIT extends TcpTransportIT {
    @Override
    protected TransportProvider provider() {
        Interceptor omit = call -> null;
        Map<String, Interceptor> interceptors =
                new HashMap<>(
                        Map.of("onPeerDown", omit, "receiveFailed", omit, "onUnreachable", omit));
        interceptors.put("onRejected", call -> call.proceedWith(2, "check the configuration"));
        // Reports dropped messages, but not failed dials.
        interceptors.put(
                "sendFailed",
                call -> {
                    if (call.<Long>arg(1) > 0) {
                        call.real(TransportHandler.class).onUnreachable(call.arg(0));
                    }
                    return call.proceed();
                });
        return InterceptedTransport.provider(interceptors);
    }

    @Override
    protected boolean reportsPeerDown() {
        return false;
    }

    @Override
    protected boolean needsOnlyOneDialer() {
        return false;
    }
}
