<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
  xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.konorkestra</groupId>
    <artifactId>konorkestra-parent</artifactId>
    <version>0.10.0</version>
  </parent>
  <artifactId>konorkestra</artifactId>
  <name>Konorkestra</name>
  <description>Configuration for a Java process, through the agent on its node</description>

  <!-- Nothing at run time: what is not here cannot clash with what an application brings. -->
  <properties>
    <module.name>io.konorkestra</module.name>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.crac</groupId>
      <artifactId>crac</artifactId>
      <version>1.5.0</version>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
