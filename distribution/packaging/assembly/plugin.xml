<?xml version="1.0" encoding="UTF-8"?>
<!-- The ZIP file of an optional plugin, for etcd plugins install. -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0">
  <id>plugin</id>
  <formats>
    <format>zip</format>
  </formats>
  <includeBaseDirectory>false</includeBaseDirectory>
  <componentDescriptors>
    <componentDescriptor>licenses.xml</componentDescriptor>
  </componentDescriptors>
  <fileSets>
    <fileSet>
      <directory>${project.build.directory}/plugin</directory>
      <outputDirectory/>
    </fileSet>
  </fileSets>
</assembly>
