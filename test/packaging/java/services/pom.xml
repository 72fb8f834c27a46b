<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>4.2.1</version>
    <relativePath/>
  </parent>
  <groupId>test</groupId>
  <artifactId>services</artifactId>
  <version>1</version>
  <description>Spring services with planted bugs, and their corrected twins. See ServicesTest.</description>

  <dependencies>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-jdbc</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-json</artifactId></dependency>
    <dependency><groupId>org.springframework.kafka</groupId><artifactId>spring-kafka</artifactId></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-streams</artifactId></dependency>
    <dependency><groupId>com.h2database</groupId><artifactId>h2</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-test</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
    <dependency>
      <groupId>io.github.kafka-lite-cluster</groupId>
      <artifactId>kafka-lite-cluster</artifactId>
      <version>0.1.0</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <!-- With a parent of Spring Boot 3, pass -Dboot3. -->
  <properties><java.version>25</java.version><json.prefix>Json</json.prefix></properties>
  <profiles>
    <profile>
      <id>boot4</id>
      <activation><property><name>!boot3</name></property></activation>
      <properties><json.prefix>JacksonJson</json.prefix></properties>
      <dependencies>
        <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-kafka</artifactId></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
