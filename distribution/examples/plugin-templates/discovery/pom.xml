<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>com.example</groupId>
    <artifactId>plugin-templates</artifactId>
    <version>1.0.0</version>
  </parent>
  <artifactId>discovery</artifactId>

  <dependencies>
    <!-- The server provides the SPI; the plugin need not bundle it. -->
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-spi-discovery</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-spi-tck</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
