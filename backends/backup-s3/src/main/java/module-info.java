import org.jspecify.annotations.NullMarked;

/** Optional backup and witness stores for Amazon S3 and compatible services. */
@SuppressWarnings("module") // The digit is part of the service's name, not a module version.
@NullMarked
module io.quorate.plugin.s3 {
    requires static transitive org.jspecify;
    requires io.quorate.spi.extension;
    requires software.amazon.awssdk.auth;
    requires software.amazon.awssdk.awscore;
    requires software.amazon.awssdk.core;
    requires software.amazon.awssdk.http;
    requires software.amazon.awssdk.http.apache5;
    requires software.amazon.awssdk.profiles;
    requires software.amazon.awssdk.regions;
    requires software.amazon.awssdk.retries;
    requires software.amazon.awssdk.retries.api;
    requires software.amazon.awssdk.services.s3;
    requires software.amazon.awssdk.utils;
    // For the SDK and its HTTP client, which as automatic modules declare no dependencies.
    requires java.naming;
    requires java.xml;
    requires jdk.net;
    requires org.slf4j;

    provides io.quorate.spi.backup.BackupStoreProvider with
            io.quorate.plugin.s3.S3BackupStoreProvider;
    provides io.quorate.spi.witness.WitnessStoreProvider with
            io.quorate.plugin.s3.S3WitnessStoreProvider;
}
