/**
 * An example of a third-party plugin that uses ordinary libraries: a witness store on PostgreSQL,
 * through JDBC and HikariCP. Start reading at {@link PostgresWitnessProvider}.
 */
package com.example.postgres;
