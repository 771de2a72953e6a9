<?xml version="1.0" encoding="UTF-8"?>
<!-- FrameworksIT fills in the capital words. The first import wins, as a framework's parent does. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>com.example</groupId>
  <artifactId>NAME</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencyManagement>
    <dependencies>
      <dependency>FRAMEWORK<type>pom</type><scope>import</scope></dependency>
      <dependency>TRIVET<type>pom</type><scope>import</scope></dependency>
    </dependencies>
  </dependencyManagement>
  <dependencies>
    <dependency><groupId>dev.trivet</groupId><artifactId>trivet-nio</artifactId></dependency>
    MORE
  </dependencies>
</project>
