/**
 * Tests of the release artifacts (tarballs, container image, Linux packages), the start scripts,
 * plugin installation and the guides for plugin authors.
 */
package io.quorate.e2e.packaging;
