<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.trivet</groupId>
    <artifactId>trivet-parent</artifactId>
    <version>0.8.0</version>
  </parent>
  <artifactId>trivet-client-modules</artifactId>
  <packaging>pom</packaging>
  <name>Trivet client modules</name>

  <modules>
    <module>library</module>
    <module>examples</module>
    <module>files</module>
    <module>nio</module>
    <module>fuse</module>
    <module>testcontainers</module>
    <module>bom</module>
  </modules>
</project>
