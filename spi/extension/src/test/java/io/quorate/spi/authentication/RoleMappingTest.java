package io.quorate.spi.authentication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

class RoleMappingTest {
    private final RoleMapping mapping =
            RoleMapping.parse("app:cn=a,dc=b; read:cn=a,dc=b;root:x:y", UnaryOperator.identity());

    @Test
    void onlyListedGroupsGrantRoles() {
        assertEquals(
                new Decision.Accept(new Identity("u", Set.of("app", "read"))),
                mapping.decide("u", List.of("cn=a,dc=b", "root"), Optional.empty()));
        assertInstanceOf(
                Decision.Reject.class,
                mapping.decide("u", List.of("root", "app", "x"), Optional.empty()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "app", "app:", ":group", "a:b;;c:d"})
    void malformedMappingIsRejected(String text) {
        assertThrows(
                IllegalArgumentException.class,
                () -> RoleMapping.parse(text, UnaryOperator.identity()));
    }

    @Test
    void invalidUserNameIsRejected() {
        for (String user : List.of("", "a\nb", "\ud800", "é".repeat(129))) {
            assertInstanceOf(
                    Decision.Reject.class, mapping.decide(user, List.of("x:y"), Optional.empty()));
        }
    }

    @Test
    void rolesOfAnIdentityAreBounded() {
        assertEquals(64, new Identity("u", roles(64, 32)).roles().size());
        for (Set<String> roles : List.of(roles(0, 1), roles(65, 2), roles(63, 33), roles(1, 257))) {
            assertThrows(IllegalArgumentException.class, () -> new Identity("u", roles));
        }
    }

    @Test
    void credentialsDoNotPrintSecrets() {
        assertFalse(new Credentials.Password("u", "s3cret").toString().contains("s3cret"));
        assertFalse(new Credentials.BearerToken("s3cret").toString().contains("s3cret"));
    }

    private static Set<String> roles(int count, int length) {
        return IntStream.range(0, count)
                .mapToObj(i -> "0".repeat(length - Integer.toString(i).length()) + i)
                .collect(Collectors.toSet());
    }
}
