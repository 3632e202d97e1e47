/** Adds the Nimbus library, which JWT auth tokens need. */
package io.quorate.engine.jwt;
