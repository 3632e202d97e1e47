/**
 * Maven artifact resolution for {@code etcd plugins install}. The plugin manager loads this package
 * by reflection in an isolated class loader.
 */
package io.quorate.resolver;
