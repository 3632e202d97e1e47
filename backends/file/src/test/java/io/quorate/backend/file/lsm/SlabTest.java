package io.quorate.backend.file.lsm;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

class SlabTest {
    private final Slab slab = new Slab();

    @Test
    void storesValuesOfAllSizes() {
        Random random = new Random(1);
        List<byte[]> values = new ArrayList<>();
        List<MemTableValue> storedValues = new ArrayList<>();
        for (int length : new int[] {0, 1, 63, 64, 65, 300, 16 << 10, 100_000, 3 << 20, 64}) {
            byte[] value = new byte[length];
            random.nextBytes(value);
            values.add(value);
            storedValues.add(slab.store(value));
        }
        for (int i = 0; i < values.size(); i++) {
            assertArrayEquals(values.get(i), storedValues.get(i).bytes());
        }
        assertInstanceOf(MemTableValue.OnHeap.class, storedValues.getFirst());
        assertInstanceOf(MemTableValue.OffHeap.class, storedValues.getLast());
    }

    @Test
    void freesMemoryOnLastRelease() {
        VersionResources firstResources = newResources(slab);
        VersionResources secondResources = newResources(new Slab(), slab);
        MemTableValue value = slab.store(new byte[1000]);
        assertTrue(firstResources.tryRetain());
        firstResources.release();
        firstResources.release();
        assertFalse(firstResources.tryRetain());
        assertArrayEquals(new byte[1000], value.bytes());
        secondResources.release();
        assertThrows(IllegalStateException.class, value::bytes);
    }

    @Test
    void emptyValueIsNotTombstone() {
        assertFalse(slab.store(new byte[0]) == MemTableValue.TOMBSTONE);
        assertSame(MemTable.TOMBSTONE, MemTableValue.TOMBSTONE.bytes());
    }

    private static VersionResources newResources(Slab... slabs) {
        return new VersionResources(List.of(), new long[0], List.of(slabs), table -> {});
    }
}
