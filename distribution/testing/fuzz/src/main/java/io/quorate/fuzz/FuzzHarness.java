package io.quorate.fuzz;

import static java.util.Objects.requireNonNull;

import com.sun.management.ThreadMXBean;

import org.junit.platform.commons.support.ReflectionSupport;

import java.lang.management.ManagementFactory;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs one {@link FuzzTarget} and applies the checks that all targets share. Not thread-safe. */
final class FuzzHarness {
    private static final long ALLOCATION_PER_INPUT_BYTE = 2048;
    private static final ThreadMXBean THREAD_MX_BEAN =
            (ThreadMXBean) ManagementFactory.getThreadMXBean();

    private final Object instance;
    private final Method method;
    private final FuzzTarget annotation;
    private final List<Class<? extends Exception>> expectedExceptions;

    FuzzHarness(Object instance, Method method) {
        this.instance = instance;
        this.method = method;
        this.annotation = method.getAnnotation(FuzzTarget.class);
        this.expectedExceptions = List.of(annotation.allowedExceptions());
    }

    /** Creates a harness with a new instance of the method's class. */
    static FuzzHarness of(Method method) {
        return new FuzzHarness(ReflectionSupport.newInstance(method.getDeclaringClass()), method);
    }

    /** Returns {@code CLASS.METHOD}, without the package. */
    static String targetName(Method method) {
        return method.getDeclaringClass().getSimpleName() + "." + method.getName();
    }

    /** Returns the corpus file, relative to the module's directory. */
    static Path corpusFile(Method method) {
        return Path.of("src", "test", "fuzz", targetName(method) + ".txt");
    }

    /** Returns the seeds; fails if there are none. */
    List<byte[]> seeds() {
        String name = method.getName() + "Seeds";
        Method seedsMethod =
                ReflectionSupport.findMethod(method.getDeclaringClass(), name)
                        .orElseThrow(() -> new AssertionError("missing method " + name + "()"));
        List<byte[]> seeds = new ArrayList<>();
        for (Object seed :
                (List<?>) requireNonNull(ReflectionSupport.invokeMethod(seedsMethod, instance))) {
            seeds.add(
                    seed instanceof String text
                            ? text.getBytes(StandardCharsets.UTF_8)
                            : (byte[]) seed);
        }
        if (seeds.isEmpty()) throw new AssertionError(name + "() returned no seeds");
        return seeds;
    }

    /** Runs the seeds, none of which may be rejected, and then the corpus. */
    void replay(Path corpusFile) {
        List<byte[]> seeds = seeds();
        for (int i = 0; i < seeds.size(); i++) {
            try {
                ReflectionSupport.invokeMethod(method, instance, (Object) seeds.get(i));
            } catch (Throwable e) {
                throw new AssertionError(
                        "seed " + i + " of " + targetName(method) + " failed: " + e, e);
            }
        }
        List<Corpus.Entry> entries = Corpus.read(corpusFile);
        if (entries.isEmpty()) {
            throw new AssertionError(
                    "the corpus %s is missing or empty; create it with: %s --save %s"
                            .formatted(
                                    corpusFile,
                                    "distribution/testing/fuzz/fuzz",
                                    targetName(method)));
        }
        for (int i = 0; i < entries.size(); i++) {
            try {
                runInput(entries.get(i).input());
            } catch (Throwable e) {
                throw new AssertionError(corpusFile + ":" + (i + 1) + " failed: " + e, e);
            }
        }
    }

    /**
     * Runs one input. Throws if the target throws an unexpected exception or exceeds its allocation
     * limit.
     */
    void runInput(byte[] input) {
        long limitBytes = ((long) annotation.allocationMiB() << 20);
        limitBytes += ALLOCATION_PER_INPUT_BYTE * input.length;
        if (runAndMeasureAllocation(input) <= limitBytes) return;
        // Class loading and instrumentation also allocate, but only in the first run, so measure
        // again.
        long allocatedBytes = runAndMeasureAllocation(input);
        if (allocatedBytes > limitBytes) {
            throw new AssertionError(
                    "an input of "
                            + input.length
                            + " bytes allocated "
                            + allocatedBytes
                            + " bytes");
        }
    }

    private long runAndMeasureAllocation(byte[] input) {
        long allocatedBefore = THREAD_MX_BEAN.getCurrentThreadAllocatedBytes();
        try {
            // Rethrows checked exceptions without wrapping them.
            ReflectionSupport.invokeMethod(method, instance, (Object) input.clone());
        } catch (Exception e) {
            if (expectedExceptions.stream().noneMatch(type -> type.isInstance(e))) throw e;
        }
        return THREAD_MX_BEAN.getCurrentThreadAllocatedBytes() - allocatedBefore;
    }
}
