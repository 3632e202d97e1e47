/**
 * The diagnosis of a cluster: its status and warnings, which the console also shows, and the
 * support archive. Nothing here may contain a key, a value or a secret.
 */
package io.quorate.engine.service.support;
