/** Training run from which the JVM records its AOT cache. */
package io.quorate.etcd.aot;
