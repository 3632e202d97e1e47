/**
 * Tests of multi-member clusters: bootstrap and discovery, membership changes, quorum loss,
 * snapshot transfer and disaster recovery.
 */
package io.quorate.e2e.cluster;
