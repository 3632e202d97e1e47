/**
 * Value types and errors of etcd's v3 API that the state machine and its callers share, such as
 * {@link KeyValue}, {@link RangeQuery} and {@link EtcdError}. Byte arrays in these types are not
 * copied and must not be modified.
 */
package io.quorate.engine.state.model;
