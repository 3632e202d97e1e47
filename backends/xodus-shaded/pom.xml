<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.quorate</groupId>
    <artifactId>quorate</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>quorate-backends-xodus-shaded</artifactId>
  <name>Quorate backends/xodus-shaded</name>
  <description>JetBrains Xodus, relocated and repackaged as a single JPMS module.</description>

  <properties>
    <publish.skip>false</publish.skip>
  </properties>

  <dependencies>
    <!-- Shaded into this jar, so dependents must not inherit them. -->
    <dependency>
      <groupId>org.jetbrains.xodus</groupId>
      <artifactId>xodus-environment</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.jetbrains.xodus</groupId>
      <artifactId>xodus-openAPI</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.jetbrains.xodus</groupId>
      <artifactId>xodus-utils</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.github.microutils</groupId>
      <artifactId>kotlin-logging-jvm</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.jetbrains.kotlin</groupId>
      <artifactId>kotlin-stdlib</artifactId>
      <scope>provided</scope>
    </dependency>
    <!-- For .build/Repackage.java. -->
    <dependency>
      <groupId>org.ow2.asm</groupId>
      <artifactId>asm-commons</artifactId>
      <version>${asm.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>locate-jars</id>
            <goals>
              <goal>properties</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>repackage</id>
            <phase>process-resources</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <skip>false</skip>
              <executable>${java.home}/bin/java</executable>
              <arguments>
                <argument>--class-path</argument>
                <argument>${org.ow2.asm:asm:jar}${path.separator}${org.ow2.asm:asm-commons:jar}</argument>
                <argument>${maven.multiModuleProjectDirectory}/.build/Repackage.java</argument>
                <argument>${project.basedir}/src/build/repackage.properties</argument>
                <argument>${project.build.outputDirectory}</argument>
                <argument>${org.jetbrains.xodus:xodus-environment:jar}</argument>
                <argument>${org.jetbrains.xodus:xodus-openAPI:jar}</argument>
                <argument>${org.jetbrains.xodus:xodus-utils:jar}</argument>
                <argument>${io.github.microutils:kotlin-logging-jvm:jar}</argument>
                <argument>${org.jetbrains.kotlin:kotlin-stdlib:jar}</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifestEntries>
              <!-- For the SBOM, because Maven's dependency graph does not show shaded content. -->
              <Merged-Artifacts>org.jetbrains.xodus:xodus-environment:${xodus.version} org.jetbrains.xodus:xodus-openAPI:${xodus.version} org.jetbrains.xodus:xodus-utils:${xodus.version} io.github.microutils:kotlin-logging-jvm:${kotlin-logging.version} org.jetbrains.kotlin:kotlin-stdlib:${kotlin.version}</Merged-Artifacts>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
