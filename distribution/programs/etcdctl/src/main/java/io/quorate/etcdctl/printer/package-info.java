/**
 * The output formats of {@code --write-out}: simple, fields, json, protobuf and table. Each
 * reproduces the output of etcd's tool.
 */
package io.quorate.etcdctl.printer;
