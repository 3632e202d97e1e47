package io.quorate.engine.node.codec;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.InvalidProtocolBufferException;

import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.RangeQuery;

import org.junit.jupiter.api.Test;

import java.util.Collections;
import java.util.HexFormat;
import java.util.List;

class ExternalUserCodecTest {
    private static final Caller ALICE = new Caller("p:a", 5, List.of("r", "é"));
    private static final byte[] KEY = {1};

    @Test
    void formatIsStable() throws InvalidProtocolBufferException {
        byte[] data =
                HexFormat.of()
                        .parseHex(
                                "807d03"
                                        + "8a7d0172"
                                        + "8a7d02c3a9"
                                        + "4a020807"
                                        + "a20609"
                                        + "0801"
                                        + "1203703a61"
                                        + "1805");
        var request = new CommandCodec.Request(new Command.LeaseRevoke(7), ALICE);

        assertEquals(request, CommandCodec.decode(data));
        assertArrayEquals(data, CommandCodec.encode(1, request.command(), ALICE));
        assertEquals(1, CommandCodec.requestId(data));
    }

    @Test
    void loginRoundTripsAndRequiresVersion3() throws InvalidProtocolBufferException {
        var login = new AuthCommand.ExternalLogin("p:a", List.of("r", "s"), 1L << 33, "prefix");
        byte[] data = CommandCodec.encode(1, login, Caller.ANONYMOUS);

        assertEquals(new CommandCodec.Request(login, Caller.ANONYMOUS), CommandCodec.decode(data));
        assertEquals(3, CommandCodec.requiredProtocol(data));
    }

    @Test
    void rolesSurviveEveryPathThroughTheCodec() throws InvalidProtocolBufferException {
        var put = new Command.Put(KEY, KEY, 0);
        Command.Op range = new Command.RangeOp(RangeQuery.single(KEY));
        for (Command command :
                List.of(
                        put,
                        new Command.Txn(List.of(), List.of(put), List.of()),
                        // Decoded lazily, without unknown fields.
                        new Command.Txn(
                                List.of(), Collections.nCopies(1 << 16, range), List.of()))) {
            byte[] data =
                    CommandCodec.withRequiredProtocol(
                            CommandCodec.encode(1, command, ALICE), ClusterProtocol.NATIVE);

            assertEquals(3, CommandCodec.requiredProtocol(data));
            assertTrue(CommandCodec.fitsInMemory(data, 1 << 30));
            assertEquals(ALICE, CommandCodec.decode(data).caller());
        }
    }

    @Test
    void numberOfRolesIsBounded() {
        var caller = new Caller("p:a", 5, Collections.nCopies(1025, "r"));
        byte[] data = CommandCodec.encode(1, new Command.LeaseRevoke(7), caller);

        assertThrows(InvalidProtocolBufferException.class, () -> CommandCodec.decode(data));
    }
}
