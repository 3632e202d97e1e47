package io.quorate.engine.service.console;

import io.quorate.api.common.Product;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.engine.auth.Passwords;
import io.quorate.engine.node.NodeApi;
import io.quorate.engine.service.console.keys.BusyPrefixesQuery;
import io.quorate.engine.service.console.keys.ChildrenQuery;
import io.quorate.engine.service.console.keys.HistorySizeQuery;
import io.quorate.engine.service.console.keys.KeyHistoryQuery;
import io.quorate.engine.service.console.keys.LargePrefixesQuery;
import io.quorate.engine.service.console.keys.LeaseKeysQuery;
import io.quorate.engine.service.console.keys.LeasesQuery;
import io.quorate.engine.service.console.keys.LockQueuesQuery;
import io.quorate.engine.service.console.keys.RevokeLeaseQuery;
import io.quorate.engine.service.console.keys.SearchQuery;
import io.quorate.engine.service.console.query.ConsoleException;
import io.quorate.engine.service.console.query.JsonEncoder;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.service.console.status.AccountQueries;
import io.quorate.engine.service.console.status.Heartbeat;
import io.quorate.engine.service.console.status.LogoutQuery;
import io.quorate.engine.service.console.status.OwnPasswordQuery;
import io.quorate.engine.service.console.status.SupportQueries;
import io.quorate.engine.service.extension.ExtensionHost;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.support.ClusterStatusCollector;
import io.quorate.engine.service.support.MetricsQuery;
import io.quorate.engine.service.support.ServerInfo;
import io.quorate.engine.state.KvReader;

import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Routes a console request to a static file, a query handler or the v3 JSON gateway. The console's
 * writes pass the request pipeline, so they are authorized, rate-limited and audited like any
 * client's. Thread-safe.
 */
final class ConsoleRouter {
    private static final String QUERY_PATH = "/query/";

    /** The v3 endpoints that the console uses. It does not act as a gateway for any others. */
    private static final Set<String> ALLOWED_V3_PATHS =
            Set.of(
                    "/v3/auth/authenticate",
                    "/v3/auth/role/add",
                    "/v3/auth/role/delete",
                    "/v3/auth/role/grant",
                    "/v3/auth/role/revoke",
                    "/v3/auth/user/add",
                    "/v3/auth/user/changepw",
                    "/v3/auth/user/delete",
                    "/v3/auth/user/grant",
                    "/v3/auth/user/revoke",
                    "/v3/cluster/member/add",
                    "/v3/kv/compaction",
                    "/v3/kv/put",
                    "/v3/kv/range",
                    "/v3/kv/txn",
                    "/v3/lease/grant",
                    "/v3/lease/keepalive",
                    "/v3/maintenance/alarm",
                    "/v3/maintenance/defragment",
                    "/v3/maintenance/snapshot",
                    "/v3/maintenance/transfer-leadership",
                    "/v3/watch");

    /** The request headers that reach the v3 API. */
    private static final List<String> FORWARDED_HEADERS =
            List.of("authorization", "grpc-metadata-hasleader");

    private static final HeaderFields NO_STORE = HeaderFields.of("Cache-Control", "no-store");

    private final NodeApi node;
    private final StaticAssets assets;
    private final SameOriginGuard originGuard;
    private final HttpHandler v3Gateway;
    private final Map<String, QueryHandler> handlers;
    private final QueryDispatcher dispatcher;

    ConsoleRouter(ExtensionHost host) {
        ServerInfo serverInfo = host.serverInfo().get();
        InstantSource clock = InstantSource.system();
        this.node = host.node();
        this.assets = new StaticAssets(Product.CURRENT.title());
        this.originGuard = new SameOriginGuard(serverInfo.hostNames());
        this.v3Gateway = host.v3Gateway().get();
        this.handlers = createHandlers(host, serverInfo, clock);
        this.dispatcher = new QueryDispatcher(host);
    }

    private static Map<String, QueryHandler> createHandlers(
            ExtensionHost host, ServerInfo serverInfo, InstantSource clock) {
        NodeApi node = host.node();
        KvReader keys = node.kv().reader();
        var metrics = new MetricsQuery(host.metrics());
        var cluster =
                new ClusterStatusCollector(
                        node.cluster(), node.maintenance(), node.kv(), serverInfo, metrics, clock);
        var support = new SupportQueries(serverInfo, host.support());
        return Map.ofEntries(
                Map.entry(
                        "session",
                        QueryHandler.aboutAccounts(
                                context -> AccountQueries.session(context, serverInfo))),
                Map.entry(
                        "accounts", QueryHandler.aboutAccounts(AccountQueries::listUsersAndRoles)),
                Map.entry("logout", new LogoutQuery(node.auth())),
                Map.entry("own-password", new OwnPasswordQuery(new Passwords(host.bcryptCost()))),
                Map.entry("key-access", QueryHandler.aboutAccounts(AccountQueries::keyAccess)),
                Map.entry("cluster", context -> cluster.collect()),
                Map.entry("chart-metrics", context -> metrics.chartMetrics()),
                Map.entry("children", new ChildrenQuery(keys)),
                Map.entry("search", new SearchQuery(keys)),
                Map.entry("history", new KeyHistoryQuery(keys)),
                Map.entry("history-size", new HistorySizeQuery(keys)),
                Map.entry("large-prefixes", new LargePrefixesQuery(keys)),
                Map.entry(
                        "busy-prefixes", new BusyPrefixesQuery(keys, node.maintenance().storage())),
                Map.entry("leases", new LeasesQuery(node.leases())),
                Map.entry("lease-keys", new LeaseKeysQuery(node.leases())),
                Map.entry("revoke-lease", new RevokeLeaseQuery(node.leases(), node.kv())),
                Map.entry("queues", new LockQueuesQuery(keys)),
                Map.entry("support", support::overview),
                Map.entry("support-archive", support::archive));
    }

    HttpRequestListener open(HttpRequest request, HttpResponseWriter responseWriter) {
        responseWriter.addHeaders(SameOriginGuard.SECURITY_HEADERS);
        String path = request.path().substring(ConsoleExtension.PATH.length());
        try {
            originGuard.requireKnownHost(request);
            if (request.method().equals("GET")) return assets.open(path, request, responseWriter);
            originGuard.requireSameOrigin(request);
            responseWriter.addHeaders(NO_STORE);
            if (ALLOWED_V3_PATHS.contains(path)) {
                return v3Gateway.open(toGatewayRequest(request, path), responseWriter);
            }
            if (path.equals("/heartbeat")) {
                return HttpRequestListener.discardingBody(
                        () -> JsonEncoder.send(responseWriter, 200, Heartbeat.of(node)));
            }
            QueryHandler handler =
                    path.startsWith(QUERY_PATH)
                            ? handlers.get(path.substring(QUERY_PATH.length()))
                            : null;
            if (handler == null) throw ConsoleException.notFound();
            return new QueryCall(dispatcher, handler, request, responseWriter);
        } catch (ConsoleException e) {
            return HttpRequestListener.discardingBody(() -> e.sendTo(responseWriter));
        }
    }

    private static HttpRequest toGatewayRequest(HttpRequest request, String path) {
        List<String> headers =
                FORWARDED_HEADERS.stream()
                        .filter(name -> !request.header(name).isEmpty())
                        .flatMap(name -> Stream.of(name, request.header(name)))
                        .toList();
        // An import must be able to put any value on the condition that its key does not exist.
        var attributes =
                request.attributes().toBuilder().set(RequestContext.EXEMPTS_CONDITION, true);
        return new HttpRequest("POST", path, headers, attributes.build());
    }
}
