package io.quorate.e2e.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.INTERFACES;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.simpleName;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.Socket;
import java.net.URL;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Package and naming rules for the main code of every module in the root POM. */
@Tag("ci")
final class PackageRulesIT {
    private static final Path REPOSITORY = Path.of(System.getProperty("quorate.base", ""));
    private static final Pattern MODULE = Pattern.compile("<module>(.+?)</module>");
    private static final Pattern PEER_PATH =
            Pattern.compile("\"/(leases|members|version|raft|downgrade)\\b");
    private static final String SOURCE_DIRECTORY = "src/main/java/io/quorate";

    private static final String CLIENT = "io.quorate.api.client";

    /** The public types of the client that its machinery throws, returns or implements. */
    private static final DescribedPredicate<JavaClass> CLIENT_VALUES =
            resideInAPackage(CLIENT)
                    .and(
                            assignableTo(Exception.class)
                                    .or(assignableTo(Record.class))
                                    .or(INTERFACES)
                                    .or(simpleName("Keys")));

    /** Modules with hand-written main code. */
    private static List<Path> modules;

    private static JavaClasses mainClasses;

    @BeforeAll
    static void importClasses() throws IOException {
        modules =
                MODULE.matcher(Files.readString(REPOSITORY.resolve("pom.xml")))
                        .results()
                        .map(match -> REPOSITORY.resolve(match.group(1)))
                        .filter(module -> Files.isDirectory(module.resolve(SOURCE_DIRECTORY)))
                        .toList();
        assertFalse(modules.isEmpty(), "no modules found in " + REPOSITORY);
        List<Path> directories = new ArrayList<>();
        for (Path module : modules) {
            Path classes = module.resolve("target/classes/io/quorate");
            assertTrue(
                    Files.isDirectory(classes),
                    module + " is not compiled; add it to the dependencies of the e2e module");
            directories.add(classes);
        }
        mainClasses = new ClassFileImporter().importPaths(directories);
    }

    @Test
    void packagesHaveNoDependencyCycles() {
        slices().matching("io.quorate.(**)")
                .should()
                .beFreeOfCycles()
                .ignoreDependency(resideInAPackage(CLIENT + ".*"), CLIENT_VALUES)
                .check(mainClasses);
    }

    @Test
    void clientMachineryNeverReachesTheClientOrItsFacades() {
        noClasses()
                .that()
                .resideInAPackage(CLIENT + ".*")
                .and()
                .doNotHaveFullyQualifiedName(CLIENT + ".internal.Clients")
                .should()
                .dependOnClassesThat(resideInAPackage(CLIENT).and(not(CLIENT_VALUES)))
                .check(mainClasses);
    }

    /** Otherwise the simulator could not replace everything that a member says to its peers. */
    @Test
    void nodeReachesItsPeersOnlyThroughInterfaces() throws IOException {
        noClasses()
                .that()
                .resideInAPackage("io.quorate.engine.node..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "io.quorate.api.http..",
                        "java.net.http..",
                        "quorate.shaded.org.apache.hc..",
                        "io.helidon..")
                .orShould()
                .dependOnClassesThat()
                .belongToAnyOf(Socket.class, SocketChannel.class, URL.class)
                .check(mainClasses);
        try (Stream<Path> files =
                Files.walk(REPOSITORY.resolve("engine/node/" + SOURCE_DIRECTORY))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                assertFalse(
                        PEER_PATH.matcher(Files.readString(file)).find(),
                        file + " names the path of a peer endpoint; use PeerClient");
            }
        }
    }

    @Test
    void raftLoopReachesTheWitnessOnlyThroughItsHooks() {
        noClasses()
                .that()
                .resideInAPackage("io.quorate.engine.node.raft..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("..witness..")
                .check(mainClasses);
    }

    @Test
    void exceptionClassNamesEndInException() {
        classes()
                .that()
                .areAssignableTo(Exception.class)
                .should()
                .haveSimpleNameEndingWith("Exception")
                .check(mainClasses);
    }

    /** Reads the sources, because javac emits no class for an unannotated package declaration. */
    @Test
    void everyPackageHasPackageInfo() throws IOException {
        Set<Path> undocumentedPackages = new TreeSet<>();
        for (Path module : modules) {
            try (Stream<Path> files = Files.walk(module.resolve(SOURCE_DIRECTORY))) {
                files.filter(file -> file.toString().endsWith(".java"))
                        .map(Path::getParent)
                        .filter(directory -> !Files.exists(directory.resolve("package-info.java")))
                        .forEach(directory ->
                                undocumentedPackages.add(REPOSITORY.relativize(directory)));
            }
        }
        assertEquals(Set.of(), undocumentedPackages, "packages without package-info.java");
    }
}
