package io.quorate.engine.service.extension;

import io.quorate.api.http.HttpHandler;

/**
 * Plain HTTP that a member serves on its client addresses if the jars are there. The server finds
 * front ends by {@link java.util.ServiceLoader} among its own modules.
 *
 * <p>This is no SPI for vendors: a front end sees the engine, so it is built with the release that
 * it runs in.
 */
public interface HttpExtension {
    /** The word in its flag and in its path: {@code --enable-NAME}, {@code /NAME}. */
    String name();

    /**
     * Opens it for a member that starts. It should cost nothing before its first request. It is
     * never closed, so a thread that it starts must end with the request that it works for.
     */
    HttpHandler open(ExtensionHost host);

    /**
     * Whether pages of the origins in {@code --cors} may call it; otherwise no other origin may.
     */
    boolean allowsCors();
}
