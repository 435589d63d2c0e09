<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
  xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.konorkestra</groupId>
    <artifactId>konorkestra-parent</artifactId>
    <version>0.10.0</version>
  </parent>
  <artifactId>konorkestra-openfeature</artifactId>
  <name>Konorkestra for OpenFeature</name>
  <description>The keys of a group as flags of OpenFeature</description>

  <properties>
    <module.name>io.konorkestra.openfeature</module.name>
    <openfeature.version>1.23.0</openfeature.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.konorkestra</groupId>
      <artifactId>konorkestra</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.openfeature</groupId>
      <artifactId>sdk</artifactId>
      <version>${openfeature.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>dev.openfeature.contrib.tools</groupId>
      <artifactId>flagd-core</artifactId>
      <version>3.0.0</version>
      <optional>true</optional>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <!-- The classes of OpenFeature name annotations that it does not bring. -->
          <compilerArgs combine.self="override">
            <arg>-Xlint:all,-classfile</arg>
            <arg>-Werror</arg>
          </compilerArgs>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
