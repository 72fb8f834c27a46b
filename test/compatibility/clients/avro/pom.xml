<!-- Apache Avro for Java: the oracle for canonical text, compatibility and payloads. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>kafka-lite-cluster</groupId>
  <artifactId>avro</artifactId>
  <version>1.12.2</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency><groupId>org.apache.avro</groupId><artifactId>avro</artifactId><version>1.12.2</version></dependency>
  </dependencies>
</project>
