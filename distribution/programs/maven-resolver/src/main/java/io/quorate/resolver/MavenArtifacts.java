package io.quorate.resolver;

import eu.maveniverse.maven.mima.context.Context;
import eu.maveniverse.maven.mima.context.ContextOverrides;
import eu.maveniverse.maven.mima.context.Runtimes;

import org.eclipse.aether.ConfigurationProperties;
import org.eclipse.aether.RepositoryException;
import org.eclipse.aether.artifact.DefaultArtifact;
import org.eclipse.aether.collection.CollectRequest;
import org.eclipse.aether.graph.Dependency;
import org.eclipse.aether.repository.RemoteRepository;
import org.eclipse.aether.resolution.ArtifactResult;
import org.eclipse.aether.resolution.DependencyRequest;
import org.eclipse.aether.transfer.AbstractTransferListener;
import org.eclipse.aether.transfer.TransferCancelledException;
import org.eclipse.aether.transfer.TransferEvent;
import org.eclipse.aether.util.filter.DependencyFilterUtils;
import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Resolves an artifact and its runtime dependencies with Maven Resolver, honoring the user's
 * settings, mirrors and local repository.
 *
 * <p>Runs in an isolated class loader, because its libraries have packages that also exist in
 * modules of the server.
 */
public final class MavenArtifacts {
    private MavenArtifacts() {}

    /**
     * Resolves an artifact, downloading whatever is missing from the local repository. Files with a
     * missing or wrong checksum are rejected.
     *
     * @param coordinates {@code group:artifact:version}
     * @param repositories URLs searched before the repositories of the user's settings and Maven
     *     Central; may be empty
     * @param quarantineDirectory a directory to use instead of the user's local repository, so that
     *     unverified files never reach that repository. Pass one only if the caller verifies every
     *     jar against its own checksums. If null, plain HTTP is rejected, and so are redirects,
     *     because the resolver would follow a redirect to plain HTTP.
     * @return the jars, starting with the artifact itself
     * @throws IOException if an artifact is missing or fails verification
     */
    public static List<Path> resolve(
            String coordinates, List<String> repositories, @Nullable Path quarantineDirectory)
            throws IOException {
        boolean callerVerifiesChecksums = quarantineDirectory != null;
        ContextOverrides overrides =
                ContextOverrides.create()
                        .withUserSettings(true)
                        .withLocalRepositoryOverride(quarantineDirectory)
                        .checksumPolicy(ContextOverrides.ChecksumPolicy.FAIL)
                        .configProperties(
                                Map.<String, Object>of(
                                        ConfigurationProperties.HTTP_FOLLOW_REDIRECTS,
                                        callerVerifiesChecksums))
                        .transferListener(
                                callerVerifiesChecksums ? null : new PlainHttpRejectingListener())
                        .repositories(toRepositories(repositories))
                        .addRepositoriesOp(ContextOverrides.AddRepositoriesOp.PREPEND)
                        .keepBareRepositories(true)
                        .build();
        try (Context mavenContext = Runtimes.INSTANCE.getRuntime().create(overrides)) {
            Dependency dependency = new Dependency(new DefaultArtifact(coordinates), "runtime");
            CollectRequest collectRequest =
                    new CollectRequest(dependency, withCentral(mavenContext));
            DependencyRequest request =
                    new DependencyRequest(
                            collectRequest, DependencyFilterUtils.classpathFilter("runtime"));
            return mavenContext
                    .repositorySystem()
                    .resolveDependencies(mavenContext.repositorySystemSession(), request)
                    .getArtifactResults()
                    .stream()
                    .map(ArtifactResult::getArtifact)
                    .map(artifact -> artifact.getFile().toPath())
                    .toList();
        } catch (RepositoryException | IllegalArgumentException e) {
            throw new IOException(failureMessage(e, callerVerifiesChecksums), e);
        }
    }

    /**
     * Appends Maven Central, unless the settings redefine it. Then applies the mirrors, proxies and
     * credentials of the settings to all repositories.
     */
    private static List<RemoteRepository> withCentral(Context context) {
        List<RemoteRepository> repositories = new ArrayList<>(context.remoteRepositories());
        repositories.add(ContextOverrides.CENTRAL);
        return context.repositorySystem()
                .newResolutionRepositories(context.repositorySystemSession(), repositories);
    }

    /** Appends the root cause, because the resolver's own message only names the artifact. */
    private static String failureMessage(Exception failure, boolean callerVerifiesChecksums) {
        Throwable rootCause = failure;
        while (rootCause.getCause() != null) rootCause = rootCause.getCause();
        String message = String.valueOf(failure.getMessage());
        String reason = String.valueOf(rootCause.getMessage());
        if (!message.contains(reason)) message += ": " + reason;
        return !callerVerifiesChecksums && reason.contains("status code: 30")
                ? message + "; a repository that redirects requires --sha256"
                : message;
    }

    /**
     * Rejects plain HTTP for every repository in use, including mirrors and those declared in a
     * POM.
     */
    private static final class PlainHttpRejectingListener extends AbstractTransferListener {
        @Override
        public void transferInitiated(TransferEvent event) throws TransferCancelledException {
            String url = event.getResource().getRepositoryUrl();
            if (url.regionMatches(true, 0, "http:", 0, "http:".length())) {
                throw new TransferCancelledException(
                        url
                                + " uses plain HTTP; pass --sha256 with the checksums of all jars,"
                                + " or use https");
            }
        }
    }

    private static List<RemoteRepository> toRepositories(List<String> urls) {
        List<RemoteRepository> repositories = new ArrayList<>();
        for (String url : urls) {
            String id = "given-" + repositories.size();
            repositories.add(new RemoteRepository.Builder(id, "default", url).build());
        }
        return repositories;
    }
}
