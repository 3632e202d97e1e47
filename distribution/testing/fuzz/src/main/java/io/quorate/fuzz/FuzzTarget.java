package io.quorate.fuzz;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.concurrent.TimeUnit;

/**
 * Marks a method {@code void NAME(byte[] input)} of a class {@code *FuzzTest} as a fuzz target.
 *
 * <p>The class also declares {@code NAMESeeds()}, which returns a non-empty {@code List} of valid
 * inputs, each a {@code byte[]} or a {@code String} (encoded as UTF-8). JUnit runs the target with
 * the seeds and with the corpus in {@code src/test/fuzz/CLASS.NAME.txt}. The script {@code
 * distribution/testing/fuzz/fuzz} runs it under Jazzer, which calls no JUnit lifecycle methods.
 *
 * <p>An input fails if the target throws anything not listed in {@link #allowedExceptions}, exceeds
 * the allocation limit, or hangs. A seed also fails if it is rejected.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Test
@Timeout(value = 5, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ExtendWith(ReplayExtension.class)
public @interface FuzzTarget {
    /** The exceptions, with their subclasses, that the parser documents for malformed input. */
    Class<? extends Exception>[] allowedExceptions() default {};

    /**
     * The maximum length in bytes of generated inputs. If a seed is longer, its length is used
     * instead.
     */
    int maxLength() default 4096;

    /**
     * The heap in MiB that the calling thread may allocate for one input, in addition to 2 KiB per
     * input byte.
     */
    int allocationMiB() default 8;

    /**
     * Whether generated inputs may be saved in the corpus. Set this to false for a format in which
     * malformed input can crash third-party software, such as etcd's WAL or a bbolt file. The saved
     * corpus then holds only the seeds and the inputs that were added by hand.
     */
    boolean saveGeneratedInputs() default true;
}
