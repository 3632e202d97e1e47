package io.quorate.engine.simulator.storage;

import java.util.List;
import java.util.random.RandomGenerator;

/** Keeps all completed writes, and a random prefix of the writes in progress at a power failure. */
public final class MemoryStableStorage implements StableStorage {
    private final LogImage log = new LogImage();
    private final RandomGenerator random;

    public MemoryStableStorage(RandomGenerator random) {
        this.random = random;
    }

    @Override
    public void write(LogImage.Op op) {
        log.apply(op);
    }

    @Override
    public LogImage crash(List<LogImage.Op> inProgress) {
        inProgress.subList(0, random.nextInt(inProgress.size() + 1)).forEach(log::apply);
        return new LogImage(log);
    }
}
