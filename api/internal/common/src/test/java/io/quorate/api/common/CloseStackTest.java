package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

class CloseStackTest {
    private final CloseStack stack = new CloseStack();
    private final List<String> closed = new ArrayList<>();

    @Test
    void closesOnceInReverseOrderOfTheLastRegistration() {
        AutoCloseable moved = () -> closed.add("moved");
        stack.add(moved);
        stack.defer(() -> closed.add("first"));
        stack.defer(() -> closed.add("second"));
        stack.add(moved);
        stack.close();
        stack.close();
        assertEquals(List.of("moved", "second", "first"), closed);
    }

    @Test
    void closesTheRestAfterAnErrorAndThrowsTheFirst() {
        var first = new IllegalStateException();
        var second = new AssertionError();
        stack.defer(() -> closed.add("bottom"));
        stack.defer(() -> {
            throw second;
        });
        stack.defer(() -> {
            throw first;
        });
        assertSame(first, assertThrows(IllegalStateException.class, stack::close));
        assertArrayEquals(new Throwable[] {second}, first.getSuppressed());
        assertEquals(List.of("bottom"), closed);
    }
}
