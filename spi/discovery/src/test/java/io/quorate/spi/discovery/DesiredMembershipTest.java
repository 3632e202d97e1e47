package io.quorate.spi.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.spi.discovery.DesiredMembership.Restore;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

class DesiredMembershipTest {
    private static final List<String> URLS = List.of("http://c:1", "http://a:1", "http://b:1");

    @Test
    void firstUrlsAreDesiredAndAreCopied() {
        List<String> urls = new ArrayList<>(URLS);
        var desired = new DesiredMembership(urls, 2, Optional.empty());
        urls.clear();

        assertEquals(List.of("http://c:1", "http://a:1"), desired.desiredUrls());
        assertEquals(0, desired.restoreId());
    }

    @Test
    void sizeNeedsThatManyDistinctUrls() {
        assertInvalid(() -> new DesiredMembership(URLS, 0, Optional.empty()));
        assertInvalid(() -> new DesiredMembership(URLS, 4, Optional.empty()));
        assertInvalid(() ->
                new DesiredMembership(List.of("http://a:1", "http://a:1"), 1, Optional.empty()));
    }

    @Test
    void restoreNeedsPositiveIdAndAtMostOneTarget() {
        var restore = new Restore(7, Optional.empty(), OptionalLong.of(5), Optional.empty());
        assertEquals(7, new DesiredMembership(URLS, 3, Optional.of(restore)).restoreId());

        assertInvalid(
                () -> new Restore(0, Optional.empty(), OptionalLong.empty(), Optional.empty()));
        assertInvalid(() ->
                new Restore(1, Optional.empty(), OptionalLong.of(5), Optional.of(Instant.EPOCH)));
    }

    private static void assertInvalid(Executable constructor) {
        assertThrows(IllegalArgumentException.class, constructor);
    }
}
