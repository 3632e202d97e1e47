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

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Finds an artifact and all that it needs at run time, as Maven does: with the user's settings,
 * mirrors and local repository. On the class path of a loader of its own, for it brings libraries
 * in packages that modules of the server have too.
 */
public final class MavenArtifacts {
    private MavenArtifacts() {}

    /**
     * Fetches what is not in the local repository. A file whose checksum is missing or wrong is
     * refused.
     *
     * @param coordinates {@code group:artifact:version}
     * @param repositories URLs that are asked before those of the settings; may be empty
     * @param quarantine for a caller that checks every jar against a checksum of its own: a
     *     directory to use in place of the user's local repository, which must not receive
     *     unverified files. If null, neither plain HTTP nor redirects are used (the resolver would
     *     follow one to plain HTTP)
     * @return the jars, that of the artifact first
     * @throws IOException when something is not there or not sound; the message says what
     */
    public static List<Path> resolve(String coordinates, List<String> repositories, Path quarantine)
            throws IOException {
        boolean verified = quarantine != null;
        ContextOverrides overrides =
                ContextOverrides.create()
                        .withUserSettings(true)
                        .withLocalRepositoryOverride(quarantine)
                        .checksumPolicy(ContextOverrides.ChecksumPolicy.FAIL)
                        .configProperties(
                                Map.<String, Object>of(
                                        ConfigurationProperties.HTTP_FOLLOW_REDIRECTS, verified))
                        .transferListener(verified ? null : new RejectPlainHttp())
                        .repositories(toRepositories(repositories))
                        .addRepositoriesOp(ContextOverrides.AddRepositoriesOp.PREPEND)
                        .build();
        try (Context maven = Runtimes.INSTANCE.getRuntime().create(overrides)) {
            Dependency dependency = new Dependency(new DefaultArtifact(coordinates), "runtime");
            CollectRequest collectRequest =
                    new CollectRequest(dependency, maven.remoteRepositories());
            DependencyRequest request =
                    new DependencyRequest(
                            collectRequest, DependencyFilterUtils.classpathFilter("runtime"));
            return maven
                    .repositorySystem()
                    .resolveDependencies(maven.repositorySystemSession(), request)
                    .getArtifactResults()
                    .stream()
                    .map(ArtifactResult::getArtifact)
                    .map(artifact -> artifact.getFile().toPath())
                    .toList();
        } catch (RepositoryException | IllegalArgumentException e) {
            throw new IOException(describe(e, verified), e);
        }
    }

    /** The resolver's own message names the artifact; the reason is in the innermost cause. */
    private static String describe(Exception failure, boolean verified) {
        Throwable root = failure;
        while (root.getCause() != null) root = root.getCause();
        String message = String.valueOf(failure.getMessage());
        String reason = String.valueOf(root.getMessage());
        if (!message.contains(reason)) message += ": " + reason;
        return !verified && reason.contains("status code: 30")
                ? message + "; a repository that redirects needs --sha256"
                : message;
    }

    /** Sees every repository in use, including mirrors and those that a POM declares. */
    private static final class RejectPlainHttp extends AbstractTransferListener {
        @Override
        public void transferInitiated(TransferEvent event) throws TransferCancelledException {
            String url = event.getResource().getRepositoryUrl();
            if (url.regionMatches(true, 0, "http:", 0, "http:".length())) {
                throw new TransferCancelledException(
                        url
                                + " is plain HTTP; give --sha256 with the checksums of all jars, or"
                                + " use https");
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
