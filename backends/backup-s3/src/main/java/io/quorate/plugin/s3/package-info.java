/** The backup store for {@code s3:} URLs. */
package io.quorate.plugin.s3;
