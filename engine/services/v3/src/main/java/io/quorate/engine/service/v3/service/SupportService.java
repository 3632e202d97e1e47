package io.quorate.engine.service.v3.service;

import com.google.protobuf.ByteString;

import io.quorate.api.common.Product;
import io.quorate.api.proto.support.ArchiveRequest;
import io.quorate.api.proto.support.ArchiveResponse;
import io.quorate.api.proto.support.SupportGrpc;
import io.quorate.api.proto.support.VersionRequest;
import io.quorate.api.proto.support.VersionResponse;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.service.pipeline.Access;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.support.SupportCollector;
import io.quorate.engine.service.v3.rpc.Route;
import io.quorate.engine.service.v3.rpc.Rpc;

import java.util.List;

/** Serves {@code etcdctl endpoint version} and {@code etcdctl support-archive}. */
public record SupportService(SupportCollector collector, AuthService auth) {
    /** Returns the methods of this service. */
    public List<Route<?, ?>> routes() {
        return List.of(
                Rpc.of(SupportGrpc.getVersionMethod())
                        .access(Access.USER)
                        .readOnly()
                        .servedByLearnerIf(_ -> true)
                        .unary(SupportService::version),
                // Audited like a write, because it discloses the configuration.
                Rpc.of(SupportGrpc.getArchiveMethod())
                        .access(Access.CHECKED_BY_HANDLER)
                        .servedByLearnerIf(_ -> true)
                        .longLived()
                        .unary(this::archive));
    }

    private static VersionResponse version(VersionRequest request, RequestContext context) {
        return VersionResponse.newBuilder()
                .setProduct(Product.CURRENT.title())
                .setVersion(ServerVersion.productVersion())
                .setRelease(ServerVersion.release())
                .build();
    }

    private ArchiveResponse archive(ArchiveRequest request, RequestContext context) {
        if (request.getUser().isEmpty()) context.require(Access.ROOT);
        else auth.requireRootLocally(request.getUser(), request.getPassword(), context);
        return ArchiveResponse.newBuilder()
                .setZip(ByteString.copyFrom(collector.archive()))
                .build();
    }
}
