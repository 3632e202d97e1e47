/** Tests of the v2 API, most of which compare it with etcd 3.4. */
package io.quorate.e2e.v2;
