#!/usr/bin/env bash
# With its default settings, the AWS SDK for Java 2.59.7 uploads an object in the aws-chunked encoding, with a checksum in a
# trailer. "rclone serve s3" 1.73.3 answers 200 and stores the chunk headers and the trailer as part of the content. Neither
# the upload nor the download reports an error, although the upload carries a CRC32 of the real content.
#
# Workaround: set chunkedEncodingEnabled(false) and requestChecksumCalculation(WHEN_REQUIRED), and send Content-MD5.
#
# Requires JDK 17 or newer, Maven and micromamba. Exits with 0 if the two still behave this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'kill "${server-}" 2>/dev/null || true; rm -rf "$dir"' EXIT
cd "$dir"
port=${PORT:-4810}

micromamba create -q -y -p ./env -c conda-forge rclone=1.73.3 >/dev/null
cat >pom.xml <<'XML'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency>
      <groupId>software.amazon.awssdk</groupId><artifactId>s3</artifactId><version>2.59.7</version>
      <exclusions><exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion></exclusions>
    </dependency>
  </dependencies>
</project>
XML
mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory=lib

mkdir -p data/bucket
env/bin/rclone serve s3 data --addr "127.0.0.1:$port" --auth-key test,testsecret --config /dev/null 2>server.log &
server=$!
curl -s -o /dev/null --retry 30 --retry-delay 1 --retry-connrefused "http://127.0.0.1:$port"

cat >Finding.java <<'JAVA'
import java.net.URI;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.*;

public class Finding {
    public static void main(String[] args) {
        upload("defaults", args[0], S3Client.builder());
        upload("unchunked", args[0], S3Client.builder()
                .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED));
    }

    static void upload(String key, String endpoint, S3ClientBuilder builder) {
        try (S3Client s3 = builder.endpointOverride(URI.create(endpoint)).forcePathStyle(true).build()) {
            s3.putObject(put -> put.bucket("bucket").key(key), RequestBody.fromBytes(new byte[300_000]));
            byte[] content = s3.getObjectAsBytes(get -> get.bucket("bucket").key(key)).asByteArray();
            System.out.println(key + ": wrote 300000 bytes, read " + content.length);
        }
    }
}
JAVA
AWS_REGION=us-east-1 AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=testsecret \
    "${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp 'lib/*' Finding.java "http://127.0.0.1:$port" | tee out.txt

# Observed:
#   defaults: wrote 300000 bytes, read 300476
#   unchunked: wrote 300000 bytes, read 300000
grep -qx 'defaults: wrote 300000 bytes, read 300476' out.txt
grep -qx 'unchunked: wrote 300000 bytes, read 300000' out.txt
