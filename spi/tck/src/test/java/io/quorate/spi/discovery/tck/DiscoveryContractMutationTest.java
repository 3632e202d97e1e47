package io.quorate.spi.discovery.tck;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.discovery.DiscoveryEnv;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.InitialCluster;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Mutation test of the TCK: for each defect injected into {@link InMemoryDiscoveryProvider}, the
 * corresponding contract test must fail.
 */
@Tag("ci")
class DiscoveryContractMutationTest {
    private static volatile Defect activeDefect;

    /** The injected defects, each with the name of the contract test that must detect it. */
    enum Defect {
        HAS_INVALID_NAME("providerMetadataIsValid") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    public String name() {
                        return "In Memory";
                    }
                };
            }
        },
        OMITS_LOCAL_MEMBER("singleMemberDiscoversItself") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    InitialCluster buildInitialCluster(
                            Cluster cluster, DiscoveryEnv env, String token) {
                        return new InitialCluster(cluster.members().headMap(env.name()), token);
                    }
                };
            }
        },
        STARTS_ALONE_AFTER_TIMEOUT("timeoutNeverYieldsPartialCluster") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    InitialCluster giveUp(DiscoveryEnv env, String reason) {
                        return alone(env);
                    }
                };
            }
        },
        STARTS_ALONE_IN_OUTAGE("outageNeverYieldsPartialCluster") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    InitialCluster giveUp(DiscoveryEnv env, String reason) {
                        return alone(env);
                    }
                };
            }
        },
        STARTS_ALONE_AFTER_INTERRUPT("interruptAbortsDiscovery") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    public InitialCluster discover(DiscoveryEnv env) {
                        try {
                            return super.discover(env);
                        } catch (DiscoveryException e) {
                            return alone(env);
                        }
                    }
                };
            }
        },
        ACCEPTS_MAJORITY_AFTER_TIMEOUT("timeoutNeverYieldsMajority") {
            @Override
            DiscoveryProvider createProvider() {
                return acceptingMajority("timed out");
            }
        },
        ACCEPTS_MAJORITY_AFTER_OUTAGE("outageNeverYieldsMajority") {
            @Override
            DiscoveryProvider createProvider() {
                return acceptingMajority("unavailable");
            }
        },
        ACCEPTS_MAJORITY_AFTER_INTERRUPT("interruptNeverYieldsMajority") {
            @Override
            DiscoveryProvider createProvider() {
                return acceptingMajority("interrupted");
            }
        },
        REPLACES_MEMBER_OF_SAME_NAME("duplicateNameDoesNotReplaceMember") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    void register(Cluster cluster, DiscoveryEnv env) {
                        cluster.members().replace(env.name(), env.peerUrls());
                        super.register(cluster, env);
                    }
                };
            }
        },
        MERGES_MEMBERS_OF_SAME_NAME("duplicateNamesAreNotMerged") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    void register(Cluster cluster, DiscoveryEnv env) {
                        cluster.members()
                                .merge(
                                        env.name(),
                                        env.peerUrls(),
                                        (a, b) -> Stream.concat(a.stream(), b.stream()).toList());
                    }
                };
            }
        },
        LOGS_PASSWORD_TO_SLF4J("secretsDoNotLeakIntoErrorsOrLogs") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    void register(Cluster cluster, DiscoveryEnv env) {
                        LoggerFactory.getLogger("heap").debug("login with {}", readPassword(env));
                        super.register(cluster, env);
                    }
                };
            }
        },
        ADMITS_SURPLUS_MEMBER("lateSurplusMemberDoesNotChangeCluster") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    void register(Cluster cluster, DiscoveryEnv env) {
                        cluster.members().put(env.name(), env.peerUrls());
                    }
                };
            }
        },
        LOSER_STARTS_ALONE("competingMembersFormOneCluster") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    InitialCluster buildInitialCluster(
                            Cluster cluster, DiscoveryEnv env, String token) {
                        if (!cluster.members().containsKey(env.name())) return alone(env);
                        return super.buildInitialCluster(cluster, env, token);
                    }
                };
            }
        },
        READS_ONE_PAGE("sevenMembersWithSimilarNamesAndUrlsAreDistinguished") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    InitialCluster buildInitialCluster(
                            Cluster cluster, DiscoveryEnv env, String token) {
                        var page = new TreeMap<>(cluster.members());
                        while (page.size() > 5) page.pollLastEntry();
                        return new InitialCluster(page, token);
                    }
                };
            }
        },
        USES_DEFAULT_TOKEN("configuredTokenIsNotReplacedByDefault") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    InitialCluster buildInitialCluster(
                            Cluster cluster, DiscoveryEnv env, String token) {
                        return new InitialCluster(cluster.members(), "etcd-cluster");
                    }
                };
            }
        },
        PRINTS_PASSWORD("secretsDoNotLeakIntoErrorsOrLogs") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    void rejectUnknownSettings(DiscoveryEnv env) {
                        System.err.println(readPassword(env));
                    }
                };
            }
        },
        LEAKS_PASSWORD_AFTER_TIMEOUT("timeoutNeverYieldsPartialCluster") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    InitialCluster giveUp(DiscoveryEnv env, String reason) {
                        return super.giveUp(env, reason + readPassword(env));
                    }
                };
            }
        },
        RETURNS_PARTIAL_CLUSTER("earlyMemberNeverGetsPartialCluster") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    boolean waitsForAllMembers() {
                        return false;
                    }
                };
            }
        },
        USES_TOKEN_PER_MEMBER("allMembersDiscoverSameCompleteCluster") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    InitialCluster buildInitialCluster(
                            Cluster cluster, DiscoveryEnv env, String token) {
                        return new InitialCluster(cluster.members(), token + env.name());
                    }
                };
            }
        },
        DROPS_URL("allMembersDiscoverSameCompleteCluster") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    void register(Cluster cluster, DiscoveryEnv env) {
                        cluster.members().put(env.name(), env.peerUrls().subList(0, 1));
                    }
                };
            }
        },
        REPORTS_WRONG_LOCAL_NAME("allMembersDiscoverSameCompleteCluster") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    InitialCluster buildInitialCluster(
                            Cluster cluster, DiscoveryEnv env, String token) {
                        TreeMap<String, List<String>> members = cluster.members();
                        return new InitialCluster(members, token, members.firstKey());
                    }
                };
            }
        },
        IS_NOT_IDEMPOTENT("discoveryIsIdempotent") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    void register(Cluster cluster, DiscoveryEnv env) {
                        if (cluster.members().containsKey(env.name())) {
                            throw new DiscoveryException("found duplicate name");
                        }
                        super.register(cluster, env);
                    }
                };
            }
        },
        THROWS_WRONG_EXCEPTION_ON_INTERRUPT("interruptAbortsDiscovery") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    void awaitRegistration(Cluster cluster) {
                        try {
                            cluster.wait();
                        } catch (InterruptedException e) {
                            throw new IllegalStateException(e);
                        }
                    }
                };
            }
        },
        ACCEPTS_UNKNOWN_SETTINGS("unknownSettingIsRejectedByName") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    void rejectUnknownSettings(DiscoveryEnv env) {}
                };
            }
        },
        READS_PASSWORD_AS_STRING("secretsDoNotLeakIntoErrorsOrLogs") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    String readPassword(DiscoveryEnv env) {
                        return env.settings().getString("password", "");
                    }
                };
            }
        },
        LOGS_PASSWORD("secretsDoNotLeakIntoErrorsOrLogs") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    String readPassword(DiscoveryEnv env) {
                        String password = super.readPassword(env);
                        System.getLogger("heap")
                                .log(System.Logger.Level.DEBUG, "login", Map.of("as", password));
                        return password;
                    }
                };
            }
        },
        LEAKS_PASSWORD_IN_ERROR("secretsDoNotLeakIntoErrorsOrLogs") {
            @Override
            DiscoveryProvider createProvider() {
                return new InMemoryDiscoveryProvider() {
                    @Override
                    DiscoveryException authenticationFailure(String password) {
                        return new DiscoveryException("the password " + password + " is wrong");
                    }
                };
            }
        };

        private final String detectingTest;

        Defect(String detectingTest) {
            this.detectingTest = detectingTest;
        }

        abstract DiscoveryProvider createProvider();
    }

    /** Returns a plugin that suppresses one kind of failure once a majority has registered. */
    private static DiscoveryProvider acceptingMajority(String failure) {
        return new InMemoryDiscoveryProvider() {
            private Cluster joined;

            @Override
            void register(Cluster cluster, DiscoveryEnv env) {
                joined = cluster;
                super.register(cluster, env);
            }

            @Override
            public InitialCluster discover(DiscoveryEnv env) {
                try {
                    return super.discover(env);
                } catch (DiscoveryException e) {
                    if (joined == null || !e.getMessage().contains(failure)) throw e;
                    if (joined.members().size() <= joined.size() / 2) throw e;
                    return new InitialCluster(joined.members(), env.token());
                }
            }
        };
    }

    private static InitialCluster alone(DiscoveryEnv env) {
        return new InitialCluster(new TreeMap<>(Map.of(env.name(), env.peerUrls())), env.token());
    }

    @ParameterizedTest
    @EnumSource
    void tckDetectsDefect(Defect defect) {
        activeDefect = defect;
        Map<String, TestExecutionResult> results = new ConcurrentHashMap<>();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(
                                        DiscoverySelectors.selectMethod(
                                                DefectivePluginContract.class,
                                                defect.detectingTest))
                                .build(),
                        new TestExecutionListener() {
                            @Override
                            public void executionFinished(
                                    TestIdentifier test, TestExecutionResult result) {
                                if (test.isTest()) results.put(test.getDisplayName(), result);
                            }
                        });
        assertTrue(
                results.values().stream()
                        .anyMatch(
                                result -> result.getStatus() == TestExecutionResult.Status.FAILED),
                defect::toString);
    }

    /**
     * The name does not end in {@code Test}, so that the build does not run this class directly.
     */
    static final class DefectivePluginContract extends InMemoryDiscoveryProviderTest {
        @Override
        protected DiscoveryProvider provider() {
            return activeDefect.createProvider();
        }
    }
}
