/**
 * X.509 certificate validation with the rules and error messages of Go's {@code crypto/x509}: chain
 * building, name constraints, host name matching and system roots. etcd and its tools use those
 * rules, which differ from the JDK's, and certificates that work with etcd must work here too.
 */
package io.quorate.api.tls.x509;
