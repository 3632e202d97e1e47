package io.quorate.engine.node.proposal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import org.junit.jupiter.api.Test;

import java.util.stream.IntStream;

class ProposalValidatorTest {
    @Test
    void limitsTotalLengthOfPeerUrls() {
        ProposalValidator.validate(updateWithUrls(256));
        EtcdException rejection =
                assertThrows(
                        EtcdException.class, () -> ProposalValidator.validate(updateWithUrls(257)));
        assertEquals(EtcdError.BAD_MEMBER_URLS, rejection.error());
    }

    /** Each URL has 16 characters. */
    private static Command updateWithUrls(int count) {
        return new Command.MemberUpdate(
                1, IntStream.range(0, count).mapToObj(i -> "http://host:" + (2000 + i)).toList());
    }
}
