package io.quorate.etcdctl.command.kv;

import io.quorate.cli.terminal.ExitException;
import io.quorate.cli.terminal.Terminal;
import io.quorate.fuzz.FuzzTarget;

import java.io.ByteArrayInputStream;
import java.io.OutputStream;
import java.util.List;

/** Fuzz target for the standard input of {@code txn}, including the flags of its requests. */
class TxnFuzzTest {
    @FuzzTarget(allowedExceptions = ExitException.class, maxLength = 512)
    void transaction(byte[] input) {
        OutputStream discard = OutputStream.nullOutputStream();
        var terminal = new Terminal(new ByteArrayInputStream(input), discard, discard);
        new TxnCommand(terminal, false).readRequest();
    }

    static List<String> transactionSeeds() {
        return List.of(
                """
                mod("a\\x00") > "0"
                val(`b`) != "c"
                lease("d") = "1f"

                put a "b c" --lease=1f --prev-kv
                get --prefix --limit 5 --order=DESCEND --sort-by MODIFY 'a'

                del a --from-key

                """);
    }
}
