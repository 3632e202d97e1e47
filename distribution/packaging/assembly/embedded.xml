<?xml version="1.0" encoding="UTF-8"?>
<!-- The legal files in META-INF of the embedded server's jar. -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0">
  <id>embedded</id>
  <formats>
    <format>dir</format>
  </formats>
  <includeBaseDirectory>false</includeBaseDirectory>
  <componentDescriptors>
    <componentDescriptor>licenses.xml</componentDescriptor>
  </componentDescriptors>
</assembly>
