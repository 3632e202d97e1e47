package io.quorate.engine.service.host.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.service.host.call.PluginRunner;
import io.quorate.engine.service.host.memory.Charge;
import io.quorate.engine.service.host.memory.ListenerMemory;
import io.quorate.spi.service.ServiceSet;

import jakarta.ws.rs.Consumes;
import jakarta.ws.rs.FormParam;
import jakarta.ws.rs.POST;
import jakarta.ws.rs.Path;
import jakarta.ws.rs.core.Form;
import jakarta.ws.rs.core.MediaType;
import jakarta.ws.rs.core.MultivaluedHashMap;
import jakarta.ws.rs.core.MultivaluedMap;
import jakarta.ws.rs.core.Response;
import jakarta.ws.rs.core.SecurityContext;
import jakarta.ws.rs.ext.ContextResolver;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.File;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/** Runs requests through Jersey, and checks what they may allocate. */
public class RestLimitsTest {
    private static final String FORM = MediaType.APPLICATION_FORM_URLENCODED;
    private static final PluginRunner RUNNER = new PluginRunner("test", Duration.ofMinutes(1));
    private static final PluginApplication APPLICATION =
            new PluginApplication(
                    RUNNER, new ServiceSet(List.of(), List.of(Resource.class), List.of()));

    private final MemoryBudget budget = MemoryBudget.ofMaxHeap();
    private final ListenerMemory memory = new ListenerMemory(budget);

    @AfterAll
    static void closeRunner() {
        RUNNER.close();
    }

    private static ChargedRequest request(String target, Charge charge) {
        return new ChargedRequest(
                URI.create("http://server/"),
                URI.create("http://server/" + target),
                "POST",
                (SecurityContext)
                        Proxy.newProxyInstance(
                                SecurityContext.class.getClassLoader(),
                                new Class<?>[] {SecurityContext.class},
                                (proxy, method, arguments) -> null),
                APPLICATION.jersey().getConfiguration(),
                charge);
    }

    /** Returns the bytes that were charged for parsing. */
    private long post(String target, String contentType, String body) {
        try (Charge parsed = memory.forCall()) {
            ChargedRequest request = request(target, parsed);
            request.header("Content-Type", contentType);
            request.chargeHead();
            request.setBody(body.getBytes(UTF_8));
            try (Charge output = memory.forCall()) {
                BufferedResponse response = new BufferedResponse(output, 100);
                response.produce(APPLICATION, request);
                assertEquals(204, response.status());
            }
            return budget.connections().usedBytes();
        }
    }

    private static void assertFails(Status.Code code, Executable action) {
        assertEquals(
                code, assertThrows(StatusRuntimeException.class, action).getStatus().getCode());
    }

    @ParameterizedTest
    @ValueSource(strings = {"field", "form", "map"})
    void formFieldsAreChargedAndLimited(String target) {
        assertTrue(post(target, FORM, "a&".repeat(999)) > 500_000);
        assertFails(Status.Code.INVALID_ARGUMENT, () -> post(target, FORM, "a&".repeat(1000)));
        assertFails(
                Status.Code.INVALID_ARGUMENT, () -> post(target, FORM + ";charset=UTF-16", "a"));
    }

    @Test
    void chargeDependsOnTheEntityTypeAndNotOnTheMediaType() {
        String body = "a&".repeat(1000);
        assertFails(Status.Code.INVALID_ARGUMENT, () -> post("form", "text/plain", body));
        assertTrue(post("text", FORM, body) < 5000);
        assertTrue(post("other", "text/plain", body) > 32 * body.length());
    }

    @Test
    void formIsNotParsedWithoutMemory() {
        budget.connections().forceAcquire(budget.connections().capacityBytes() - 100_000);
        assertFails(Status.Code.RESOURCE_EXHAUSTED, () -> post("field", FORM, "a&".repeat(999)));
    }

    @ParameterizedTest
    @CsvSource({"a, /a,", "a, ;a,", "a?, a&,", "a, 'a,', If-Match", "a, a=b;, Cookie"})
    void elementsOfTheHeadAreChargedAndLimited(String target, String element, String header) {
        for (int count : List.of(900, 1001)) {
            try (Charge charge = memory.forCall()) {
                String elements = element.repeat(count);
                ChargedRequest request = request(target + (header == null ? elements : ""), charge);
                if (header != null) request.header(header, elements);
                if (count > 1000) {
                    assertFails(Status.Code.INVALID_ARGUMENT, request::chargeHead);
                } else {
                    request.chargeHead();
                    assertTrue(budget.connections().usedBytes() > 512L * count);
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"Accept", "Accept-Charset", "Accept-Encoding", "Accept-Language", "Allow"})
    void recentDistinctListsAreLimited(String header) {
        AtomicLong nanos = new AtomicLong();
        HeaderCacheLimiter limiter = new HeaderCacheLimiter(nanos::get);
        Consumer<String> send =
                value -> limiter.admit(new MultivaluedHashMap<>(Map.of(header, value)));
        String list = "a,".repeat(50);
        assertFails(Status.Code.INVALID_ARGUMENT, () -> send.accept(list + list));
        assertFails(
                Status.Code.RESOURCE_EXHAUSTED,
                () -> {
                    for (int i = 0; i < 50; i++) send.accept(list + i);
                });
        send.accept(list + 0);
        nanos.addAndGet(Duration.ofSeconds(11).toNanos());
        for (int i = 50; i < 80; i++) send.accept(list + i);
    }

    @Test
    void onlyDeclaredAndKnownMediaTypesPassOnceTheLimitIsReached() {
        MediaTypeFilter filter = new MediaTypeFilter(List.of(Resource.class));
        assertFails(
                Status.Code.INVALID_ARGUMENT,
                () -> filter(filter, "Content-Type", "a/" + "b".repeat(128)));
        for (int i = 0; i < MediaTypeFilter.MAX_UNDECLARED_TYPES; i++) {
            filter(filter, i % 2 == 0 ? "Accept" : "Content-Type", "a/" + i);
        }
        for (String header : List.of("Accept", "Content-Type")) {
            for (String type : List.of("A/0;v=1", "text/declared", "application/json")) {
                assertEquals(type, filter(filter, header, type));
            }
            assertFails(Status.Code.INVALID_ARGUMENT, () -> filter(filter, header, "a/new"));
            assertFails(Status.Code.INVALID_ARGUMENT, () -> filter(filter, header, "a/;"));
        }
        assertEquals("*/*;q=0.5", filter(filter, "Accept", "a/new, */*;q=0.5"));
    }

    @Test
    void parametersCountAsMediaTypesIfThePluginHasAContextResolver() {
        MediaTypeFilter filter = new MediaTypeFilter(List.of(ContextResolver.class));
        for (int i = 0; i < MediaTypeFilter.MAX_UNDECLARED_TYPES; i++) {
            filter(filter, "Content-Type", "text/plain;v=" + i);
        }

        assertFails(
                Status.Code.INVALID_ARGUMENT,
                () -> filter(filter, "Content-Type", "text/plain;v=new"));
        assertEquals(
                "text/plain;charset=UTF-8",
                filter(filter, "Content-Type", "text/plain;charset=UTF-8"));
        assertEquals("text/plain;q=0.5", filter(filter, "Accept", "text/plain;q=0.5"));
    }

    private static String filter(MediaTypeFilter filter, String header, String value) {
        MultivaluedMap<String, String> headers = new MultivaluedHashMap<>();
        headers.putSingle(header, value);
        filter.filter(headers);
        return headers.getFirst(header);
    }

    @Test
    void responseHeaderCannotContainALineBreak() {
        post("header", "text/plain", "a b");
        assertThrows(IllegalArgumentException.class, () -> post("header", "text/plain", "a\nb"));
    }

    /** Reads the body in each way. */
    @Path("/")
    public static final class Resource {
        @POST
        @Path("field")
        public void field(@FormParam("a") String value) {}

        @POST
        @Path("form")
        public void form(Form form) {}

        @POST
        @Path("map")
        public void map(MultivaluedMap<String, String> form) {}

        @POST
        @Path("text")
        @Consumes({FORM, "text/declared"})
        public void text(String text) {}

        @POST
        @Path("other")
        public void other(File file) {
            assertTrue(file.delete());
        }

        @POST
        @Path("header")
        public Response header(String value) {
            return Response.noContent().header("Echo", value).build();
        }
    }
}
