/** The backup and witness stores for {@code s3:} URLs. */
package io.quorate.plugin.s3;
