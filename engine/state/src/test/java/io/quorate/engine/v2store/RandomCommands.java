package io.quorate.engine.v2store;

import io.quorate.engine.v2store.V2Command.CompareAndDelete;
import io.quorate.engine.v2store.V2Command.CompareAndSwap;
import io.quorate.engine.v2store.V2Command.Create;
import io.quorate.engine.v2store.V2Command.Delete;
import io.quorate.engine.v2store.V2Command.Expire;
import io.quorate.engine.v2store.V2Command.Precondition;
import io.quorate.engine.v2store.V2Command.Set;
import io.quorate.engine.v2store.V2Command.Update;

import java.util.List;
import java.util.Random;

/** Generates commands over a small set of paths, so that they often conflict. */
final class RandomCommands {
    private static final long SECOND = 1_000_000_000;
    private static final List<String> NAMES =
            List.of("a", "b", "c", "_h", "é", "\ud83d\ude00", "ab");

    private RandomCommands() {}

    /**
     * Returns a random command.
     *
     * @param index the current store index; time advances by 100 ms per index
     */
    static V2Command next(Random random, long index, long startTime) {
        long time = startTime + index * SECOND / 10;
        long expiryTime = random.nextInt(3) > 0 ? 0 : time + random.nextInt(60) * SECOND;
        String path = randomPath(random);
        String value = "" + random.nextInt(4);
        boolean flag = random.nextInt(4) == 0;
        var precondition =
                new Precondition(
                        random.nextBoolean() ? value : "",
                        random.nextInt(3) == 0 ? index - random.nextInt(20) : 0);
        return switch (random.nextInt(12)) {
            case 0, 1, 2, 3 -> new Set(path, value, flag, expiryTime, random.nextInt(9) == 0, time);
            case 4 -> new Create(path, value, flag, false, expiryTime, time);
            case 5 -> new Create(path, value, flag, true, expiryTime, time);
            case 6 -> new Update(path, flag ? "" : value, expiryTime, flag, time);
            case 7, 8 -> new CompareAndSwap(path, precondition, value, expiryTime, flag, time);
            case 9 -> new Delete(path, random.nextBoolean(), flag, time);
            case 10 -> new CompareAndDelete(path, precondition, time);
            default -> new Expire(time);
        };
    }

    private static String randomPath(Random random) {
        StringBuilder path = new StringBuilder(V2Store.KEYS_ROOT);
        for (int depth = random.nextInt(4); depth >= 0; depth--) {
            path.append('/').append(NAMES.get(random.nextInt(NAMES.size())));
        }
        return path.toString();
    }
}
