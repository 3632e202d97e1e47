package io.quorate.api.jersey;

import jakarta.ws.rs.core.MediaType;
import jakarta.ws.rs.core.MultivaluedMap;
import jakarta.ws.rs.ext.MessageBodyWriter;

import java.io.OutputStream;
import java.lang.annotation.Annotation;
import java.lang.reflect.Type;

/**
 * Lets Jersey take a {@link StreamingBody} for written; it follows when Jersey has let go of it.
 */
final class StreamingBodyWriter implements MessageBodyWriter<StreamingBody> {
    @Override
    public boolean isWriteable(
            Class<?> type, Type generic, Annotation[] annotations, MediaType mediaType) {
        return StreamingBody.class.isAssignableFrom(type);
    }

    @Override
    public void writeTo(
            StreamingBody body,
            Class<?> type,
            Type generic,
            Annotation[] annotations,
            MediaType mediaType,
            MultivaluedMap<String, Object> headers,
            OutputStream out) {}
}
