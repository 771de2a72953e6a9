<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <!-- It has no parent, whose versions of other libraries would be forced on every project that imports it. -->
  <groupId>dev.trivet</groupId>
  <artifactId>trivet-bom</artifactId>
  <version>0.8.0</version>
  <packaging>pom</packaging>
  <name>Trivet bill of materials</name>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>dev.trivet</groupId>
        <artifactId>trivet-proto</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.trivet</groupId>
        <artifactId>trivet-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.trivet</groupId>
        <artifactId>trivet-files</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.trivet</groupId>
        <artifactId>trivet-nio</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.trivet</groupId>
        <artifactId>trivet-fuse</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.trivet</groupId>
        <artifactId>trivet-docker</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.trivet</groupId>
        <artifactId>trivet-mount</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.trivet</groupId>
        <artifactId>trivet-testcontainers</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <!-- So that "mvn spotless:apply" works for the whole checkout. -->
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>3.12.0</version>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>
</project>
