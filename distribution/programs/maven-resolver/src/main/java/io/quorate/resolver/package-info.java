/**
 * Maven artifact resolution for {@code etcd plugins install}. The plugin manager loads this package
 * by reflection in an isolated class loader.
 */
@NullMarked
package io.quorate.resolver;

import org.jspecify.annotations.NullMarked;
