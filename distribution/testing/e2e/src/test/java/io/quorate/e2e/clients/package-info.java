/**
 * Compatibility tests with client libraries (jetcd, the Node.js client and Quorate's own) and the
 * Kubernetes API server.
 */
package io.quorate.e2e.clients;
