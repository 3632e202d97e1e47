/** The admission plugin {@code schema}: JSON Schemas and size limits per key prefix. */
package io.quorate.plugin.schema;
