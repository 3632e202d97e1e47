/** The checks that {@code etcd} and {@code etcdutl} make when root runs them. */
package io.quorate.privilege;
