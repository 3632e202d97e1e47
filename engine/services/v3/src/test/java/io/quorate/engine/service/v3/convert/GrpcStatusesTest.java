package io.quorate.engine.service.v3.convert;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Status;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Test;

class GrpcStatusesTest {
    @Test
    void fullDiskIsReportedWithTheNextStepAndWithoutPaths() {
        Status status =
                GrpcStatuses.status(
                        new StorageException.NoSpaceException("cannot write /data/state", null));

        assertEquals(Status.Code.UNKNOWN, status.getCode());
        assertEquals(
                "no space left on device; free disk space on the member, and retry",
                status.getDescription());
    }
}
