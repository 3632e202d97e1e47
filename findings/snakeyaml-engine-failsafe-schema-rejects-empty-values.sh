#!/usr/bin/env bash
# SnakeYAML Engine 3.2 cannot load a key without a value under its FailsafeSchema, which is the way to load every scalar
# as a string. The schema resolves the empty scalar to the null tag, and has no constructor for that tag. A list whose
# entries are all commented out is enough.
#
# Workaround: add a constructor for Tag.NULL with setTagConstructors.
#
# Requires JDK 17 or newer and Maven. Exits with 0 if the behavior is unchanged.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

cat >pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.snakeyaml</groupId><artifactId>snakeyaml-engine</artifactId><version>3.2</version></dependency>
  </dependencies>
</project>
POM
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'JAVA'
import java.util.Map;
import org.snakeyaml.engine.v2.api.*;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.schema.FailsafeSchema;

public class Finding {
    public static void main(String[] args) {
        var settings = LoadSettings.builder();
        load("default", settings);
        load("failsafe", settings.setSchema(new FailsafeSchema()));
        load("workaround", settings.setTagConstructors(Map.of(Tag.NULL, node -> null)));
    }

    static void load(String label, LoadSettingsBuilder settings) {
        try {
            System.out.println(label + ": " + new Load(settings.build()).loadFromString("version: 1.10\nplugins:\n"));
        } catch (MarkedYamlEngineException e) {
            System.out.println(label + ": " + e.getProblem());
        }
    }
}
JAVA
java -cp 'lib/*' Finding.java | tee out.txt

diff - out.txt <<'OBSERVED'
default: {version=1.1, plugins=null}
failsafe: could not determine a constructor for the tag tag:yaml.org,2002:null
workaround: {version=1.10, plugins=null}
OBSERVED
