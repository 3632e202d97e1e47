/**
 * The replicated cluster membership, cluster version and downgrade state, stored in etcd's JSON
 * encodings. The apply thread writes, and any thread reads.
 */
package io.quorate.engine.state.membership;
