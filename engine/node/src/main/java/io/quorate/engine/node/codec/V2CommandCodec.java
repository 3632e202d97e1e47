package io.quorate.engine.node.codec;

import io.quorate.api.proto.internal.Request;
import io.quorate.engine.v2store.V2Command;
import io.quorate.engine.v2store.V2Command.Precondition;

import java.util.Optional;

/** Encodes v2 API commands in etcd's log format, which identifies them by HTTP method. */
final class V2CommandCodec {
    private static final String PUT = "PUT";
    private static final String POST = "POST";
    private static final String DELETE = "DELETE";
    private static final String SYNC = "SYNC";

    private V2CommandCodec() {}

    static Request encode(V2Command command) {
        Request.Builder request = Request.newBuilder().setTime(command.time());
        switch (command) {
            case V2Command.Set set -> {
                request.setMethod(PUT).setPath(set.path()).setVal(set.value());
                request.setDir(set.directory()).setExpiration(set.expires());
                setRefresh(set.refresh(), request);
            }
            case V2Command.Create create -> {
                request.setMethod(create.inOrder() ? POST : PUT).setPath(create.path());
                request.setVal(create.value()).setDir(create.directory());
                request.setExpiration(create.expires());
                if (!create.inOrder()) {
                    request.setPrevExist(false);
                }
            }
            case V2Command.Update update -> {
                request.setMethod(PUT).setPath(update.path()).setVal(update.value());
                request.setPrevExist(true).setExpiration(update.expires());
                setRefresh(update.refresh(), request);
            }
            case V2Command.CompareAndSwap swap -> {
                request.setMethod(PUT).setPath(swap.path()).setVal(swap.value());
                request.setExpiration(swap.expires());
                setPrecondition(swap.precondition(), request);
                setRefresh(swap.refresh(), request);
            }
            case V2Command.Delete delete ->
                    request.setMethod(DELETE)
                            .setPath(delete.path())
                            .setDir(delete.directory())
                            .setRecursive(delete.recursive());
            case V2Command.CompareAndDelete delete -> {
                request.setMethod(DELETE).setPath(delete.path());
                setPrecondition(delete.precondition(), request);
            }
            case V2Command.Expire expire -> request.setMethod(SYNC);
        }
        return request.build();
    }

    private static void setPrecondition(Precondition precondition, Request.Builder request) {
        request.setPrevValue(precondition.value()).setPrevIndex(precondition.index());
    }

    private static void setRefresh(boolean refresh, Request.Builder request) {
        if (refresh) {
            request.setRefresh(true);
        }
    }

    /**
     * Decodes a v2 request.
     *
     * @throws IllegalArgumentException if its method is not a write
     */
    static V2Command decode(Request request) {
        var precondition = new Precondition(request.getPrevValue(), request.getPrevIndex());
        return switch (request.getMethod()) {
            case PUT ->
                    V2Command.put(
                            request.getPath(),
                            request.getVal(),
                            request.getDir(),
                            request.hasPrevExist()
                                    ? Optional.of(request.getPrevExist())
                                    : Optional.empty(),
                            precondition,
                            request.getExpiration(),
                            request.getRefresh(),
                            request.getTime());
            case POST ->
                    new V2Command.Create(
                            request.getPath(),
                            request.getVal(),
                            request.getDir(),
                            true,
                            request.getExpiration(),
                            request.getTime());
            case DELETE ->
                    V2Command.delete(
                            request.getPath(),
                            request.getDir(),
                            request.getRecursive(),
                            precondition,
                            request.getTime());
            case SYNC -> new V2Command.Expire(request.getTime());
            default ->
                    throw new IllegalArgumentException(
                            "unsupported v2 method " + request.getMethod() + " in the log");
        };
    }
}
