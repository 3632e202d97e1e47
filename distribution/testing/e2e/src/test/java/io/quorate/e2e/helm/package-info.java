/**
 * Tests of the Helm chart against a real Kubernetes control plane. {@link
 * io.quorate.e2e.helm.Kubelet} runs the pods without a container engine.
 */
package io.quorate.e2e.helm;
