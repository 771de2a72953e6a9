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
  <artifactId>trivet-deploy</artifactId>
  <packaging>pom</packaging>
  <name>Trivet distribution, image and stack files</name>

  <dependencies>
    <dependency>
      <groupId>dev.trivet</groupId>
      <artifactId>trivet-app</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>collect-libraries</id>
            <phase>package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <outputDirectory>${project.build.directory}/trivet/lib</outputDirectory>
              <includeScope>runtime</includeScope>
            </configuration>
          </execution>
          <execution>
            <!-- Unpacked once here, so that a killed node leaves no copy in the temporary directory. -->
            <id>unpack-native-library</id>
            <phase>package</phase>
            <goals><goal>unpack-dependencies</goal></goals>
            <configuration>
              <includeArtifactIds>rocksdbjni</includeArtifactIds>
              <includes>librocksdbjni-linux64.so,librocksdbjni-linux-aarch64.so</includes>
              <outputDirectory>${project.build.directory}/trivet/lib/native</outputDirectory>
              <!-- Next to the libraries, so that deleting those unpacks them again. -->
              <markersDirectory>${project.build.directory}/trivet/lib/native</markersDirectory>
              <!-- RocksDB.loadLibrary(paths) says "jni" twice. -->
              <fileMappers>
                <org.codehaus.plexus.components.io.filemappers.RegExpFileMapper>
                  <pattern>^librocksdbjni-</pattern>
                  <replacement>librocksdbjnijni-</replacement>
                </org.codehaus.plexus.components.io.filemappers.RegExpFileMapper>
              </fileMappers>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
