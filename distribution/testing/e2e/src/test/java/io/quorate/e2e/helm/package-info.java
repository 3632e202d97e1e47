/**
 * Tests of the Helm chart's templates against a real Kubernetes control plane. The scenarios in
 * {@code distribution/testing/kubernetes} run its pods.
 */
package io.quorate.e2e.helm;
