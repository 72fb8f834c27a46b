<?xml version="1.0" encoding="UTF-8"?>
<!-- The tests of the Java module with Spring. They use no starter for Kafka, so that they compile with Boot 3 and 4. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>4.1.0</version>
    <relativePath/>
  </parent>
  <groupId>example</groupId>
  <artifactId>spring</artifactId>
  <version>1</version>
  <properties>
    <kafka-lite-cluster.version>0.1.0</kafka-lite-cluster.version>
    <surefire.runOrder>alphabetical</surefire.runOrder>
  </properties>
  <dependencies>
    <dependency>
      <groupId>io.github.kafka-lite-cluster</groupId>
      <artifactId>kafka-lite-cluster</artifactId>
      <version>${kafka-lite-cluster.version}</version>
    </dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-json</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-test</artifactId></dependency>
    <dependency><groupId>org.springframework.kafka</groupId><artifactId>spring-kafka</artifactId></dependency>
    <dependency><groupId>org.springframework.kafka</groupId><artifactId>spring-kafka-test</artifactId></dependency>
  </dependencies>
  <profiles>
    <!-- Boot 4 has its configuration of Kafka in a module of its own. With Boot 3, pass -Dboot3. -->
    <profile>
      <id>boot4</id>
      <activation><property><name>!boot3</name></property></activation>
      <dependencies>
        <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-kafka</artifactId></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
