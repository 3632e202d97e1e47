package io.quorate.api.jersey;

import jakarta.ws.rs.core.MediaType;
import jakarta.ws.rs.core.MultivaluedMap;
import jakarta.ws.rs.ext.MessageBodyWriter;

import java.io.OutputStream;
import java.lang.annotation.Annotation;
import java.lang.reflect.Type;

/**
 * A no-op entity writer that makes Jersey accept a {@link StreamingBody}. The body is written after
 * Jersey has finished with the request.
 */
final class StreamingBodyWriter implements MessageBodyWriter<StreamingBody> {
    @Override
    public boolean isWriteable(
            Class<?> type, Type genericType, Annotation[] annotations, MediaType mediaType) {
        return StreamingBody.class.isAssignableFrom(type);
    }

    @Override
    public void writeTo(
            StreamingBody body,
            Class<?> type,
            Type genericType,
            Annotation[] annotations,
            MediaType mediaType,
            MultivaluedMap<String, Object> headers,
            OutputStream out) {}
}
