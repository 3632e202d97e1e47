package io.quorate.api.http.grpc.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

final class CoalescingTaskTest {
    @Test
    void failureIsReportedAndTheTaskRunsAgain() {
        var error = new StackOverflowError();
        List<Throwable> failures = new ArrayList<>();
        var tasks = new ArrayDeque<Runnable>();
        var task =
                new CoalescingTask(
                        tasks::add,
                        () -> {
                            throw error;
                        },
                        failures::add);

        for (int i = 0; i < 2; i++) {
            task.schedule();
            tasks.remove().run();
        }

        assertEquals(List.of(error, error), failures);
    }
}
