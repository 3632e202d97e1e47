<?xml version="1.0" encoding="UTF-8"?>
<!-- The SBOM and the licenses of a module that bundles its runtime dependencies, laid out as in the tarball. -->
<component xmlns="http://maven.apache.org/ASSEMBLY-COMPONENT/2.2.0">
  <files>
    <file>
      <source>${maven.multiModuleProjectDirectory}/LICENSE</source>
    </file>
    <file>
      <source>${project.build.directory}/sbom.cdx.json</source>
    </file>
    <file>
      <source>${project.build.directory}/THIRD-PARTY.txt</source>
      <outputDirectory>licenses</outputDirectory>
    </file>
  </files>
  <dependencySets>
    <dependencySet>
      <useProjectArtifact>false</useProjectArtifact>
      <outputDirectory>licenses/${artifact.artifactId}-${artifact.version}</outputDirectory>
      <unpack>true</unpack>
      <unpackOptions>
        <includes>
          <include>**/*LICENSE*</include>
          <include>**/*LICENCE*</include>
          <include>**/*NOTICE*</include>
          <include>**/*THIRD-PARTY*</include>
        </includes>
        <excludes>
          <exclude>**/*.class</exclude>
        </excludes>
      </unpackOptions>
    </dependencySet>
  </dependencySets>
</component>
