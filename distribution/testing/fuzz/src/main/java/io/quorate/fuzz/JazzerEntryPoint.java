package io.quorate.fuzz;

import static java.util.Objects.requireNonNull;

import org.jspecify.annotations.Nullable;

/** The class that Jazzer runs. It delegates to one {@link FuzzTarget}. */
public final class JazzerEntryPoint {
    private static @Nullable FuzzHarness harness;

    private JazzerEntryPoint() {}

    /** Selects the target; the only argument is {@code CLASS/METHOD}. */
    public static void fuzzerInitialize(String[] args) throws ReflectiveOperationException {
        String[] names = args[0].split("/");
        harness = FuzzHarness.of(Class.forName(names[0]).getDeclaredMethod(names[1], byte[].class));
    }

    /** Runs one input. */
    public static void fuzzerTestOneInput(byte[] input) {
        requireNonNull(harness).runInput(input);
    }
}
