<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
  xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.konorkestra</groupId>
    <artifactId>konorkestra-parent</artifactId>
    <version>0.10.0</version>
  </parent>
  <artifactId>konorkestra-spring-boot-starter</artifactId>
  <name>Konorkestra for Spring Boot</name>
  <description>The values of a group as properties of a Spring Boot application, rebound on a change</description>

  <properties>
    <module.name>io.konorkestra.spring</module.name>
    <!-- The oldest that it works with; -Dspring-boot.version=4.2.1 tries a newer one. -->
    <spring-boot.version>3.5.16</spring-boot.version>
    <!-- Health has moved in 4: each application brings one of the two, and this is compiled with both. -->
    <health-of-boot-3.version>3.5.16</health-of-boot-3.version>
    <health-of-boot-4.version>4.2.1</health-of-boot-4.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <!-- The first import wins, so Spring Boot does not select an older JUnit. -->
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-dependencies</artifactId>
        <version>${spring-boot.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>io.konorkestra</groupId>
      <artifactId>konorkestra</artifactId>
      <version>${project.version}</version>
    </dependency>
    <!-- Provided: the application has Spring Boot, in the version that it chose. -->
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-actuator</artifactId>
      <version>${health-of-boot-3.version}</version>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-health</artifactId>
      <version>${health-of-boot-4.version}</version>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <!-- For the annotations of those two. -->
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-annotations</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-core</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-validation</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework</groupId>
      <artifactId>spring-web</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework</groupId>
      <artifactId>spring-webmvc</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>jakarta.servlet</groupId>
      <artifactId>jakarta.servlet-api</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.projectreactor</groupId>
      <artifactId>reactor-core</artifactId>
      <scope>provided</scope>
    </dependency>
    <!-- The tests use Jackson 2, which the web starter of Spring Boot 4 does not include. -->
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-web</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-webflux</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <!-- The classes of Spring Boot 4 name annotations that it does not bring. -->
          <compilerArgs combine.self="override">
            <arg>-Xlint:all,-classfile,-processing</arg>
            <arg>-parameters</arg>
            <arg>-Werror</arg>
          </compilerArgs>
          <!-- Writes META-INF/spring-configuration-metadata.json, by which editors complete konorkestra.*. -->
          <annotationProcessorPaths>
            <path>
              <groupId>org.springframework.boot</groupId>
              <artifactId>spring-boot-configuration-processor</artifactId>
              <version>${spring-boot.version}</version>
            </path>
          </annotationProcessorPaths>
        </configuration>
        <executions>
          <execution>
            <id>default-testCompile</id>
            <configuration>
              <proc>none</proc>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <!-- The JVM warns when Netty uses sun.misc.Unsafe or loads native code. -->
          <systemPropertyVariables>
            <io.netty.noUnsafe>true</io.netty.noUnsafe>
            <io.netty.transport.noNative>true</io.netty.transport.noNative>
          </systemPropertyVariables>
          <!-- An application has one of the two. -->
          <classpathDependencyExcludes>
            <classpathDependencyExclude>org.springframework.boot:spring-boot-health</classpathDependencyExclude>
          </classpathDependencyExcludes>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
