package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Tests that a member does not keep the heap that its recovery has used. */
@Tag("ci")
final class HeapTrimIT {
    /** The JVM's log line for an explicit collection, with the heap size after it in MiB. */
    private static final Pattern COLLECTION =
            Pattern.compile("Pause Full \\(System.gc\\(\\)\\) \\d+M->\\d+M\\((\\d+)M\\)");

    @RegisterExtension final Members members = Members.perTest();

    @Test
    void largeHeapShrinksBeforeClientsAreServed() {
        Member member =
                members.create("large", Binaries.quorate())
                        .withEnv("QUORATE_JAVA_OPTS", "-XX:InitialHeapSize=512m -Xlog:gc:stderr");
        member.start();

        Matcher collection = COLLECTION.matcher(member.log());
        assertTrue(collection.find(), member::diagnostics);
        assertTrue(Integer.parseInt(collection.group(1)) <= 64, collection.group());
        assertFalse(member.log().substring(0, collection.start()).contains("ready to serve"));
    }
}
