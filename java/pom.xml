<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <!--
    After `npm ci` in the root of the repository, `mvn verify` builds the jar with the broker inside, and runs the tests.
    `mvn -f parent install` also builds the jars with Node.js, and installs all that a user's project needs.
  -->
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.github.kafka-lite-cluster</groupId>
    <artifactId>kafka-lite-cluster-parent</artifactId>
    <version>${revision}</version>
    <relativePath>parent</relativePath>
  </parent>
  <artifactId>kafka-lite-cluster</artifactId>
  <name>kafka-lite-cluster</name>
  <description>A small broker for the JUnit and Spring tests of Kafka applications</description>
  <licenses>
    <license>
      <name>MIT</name><url>https://spdx.org/licenses/MIT.html</url>
      <comments>This project, and libraries in the broker. META-INF/THIRD-PARTY-LICENSES.md lists these with their licenses.</comments>
    </license>
    <license>
      <name>Apache-2.0</name><url>https://spdx.org/licenses/Apache-2.0.html</url>
      <comments>Gson, and libraries in the broker</comments>
    </license>
    <license><name>BSD-3-Clause</name><url>https://spdx.org/licenses/BSD-3-Clause.html</url><comments>Libraries in the broker</comments></license>
    <license><name>ISC</name><url>https://spdx.org/licenses/ISC.html</url><comments>Libraries in the broker</comments></license>
    <license><name>0BSD</name><url>https://spdx.org/licenses/0BSD.html</url><comments>Libraries in the broker</comments></license>
  </licenses>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <!-- The oldest versions that the module supports. To test others, set these properties. -Pboot4 sets the latest. -->
    <junit-jupiter.version>5.9.2</junit-jupiter.version>
    <spring-boot.version>3.2.0</spring-boot.version>
    <jackson3.version>3.0.0</jackson3.version>
    <avro.version>1.11.4</avro.version>
    <protobuf.version>3.25.5</protobuf.version>
    <!-- Older clients, such as that of Spring Boot 3.2, cannot log in on Java 25. -->
    <kafka.version>3.9.1</kafka.version>
    <!-- Spring Boot 3.2 cannot scan the classes of a later release. -->
    <maven.compiler.testRelease>21</maven.compiler.testRelease>
    <!-- Jackson 3 does not work with the annotations of Spring Boot 3. -->
    <spring.test.excludes>tools.jackson.core:*</spring.test.excludes>
    <test>*Test</test>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>${kafka.version}</version></dependency>
      <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-streams</artifactId><version>${kafka.version}</version></dependency>
      <dependency>
        <groupId>org.junit</groupId><artifactId>junit-bom</artifactId><version>${junit-jupiter.version}</version>
        <type>pom</type><scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.springframework.boot</groupId><artifactId>spring-boot-dependencies</artifactId><version>${spring-boot.version}</version>
        <type>pom</type><scope>import</scope>
      </dependency>
      <dependency>
        <groupId>tools.jackson</groupId><artifactId>jackson-bom</artifactId><version>${jackson3.version}</version>
        <type>pom</type><scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <!-- The jar contains Gson under another package name. -->
    <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId><version>2.15.0</version></dependency>

    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter-api</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-test</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework.kafka</groupId><artifactId>spring-kafka</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework.kafka</groupId><artifactId>spring-kafka-test</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-streams</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>com.zaxxer</groupId><artifactId>HikariCP</artifactId><scope>provided</scope></dependency>
    <dependency>
      <groupId>org.apache.avro</groupId><artifactId>avro</artifactId><version>${avro.version}</version><scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><version>${protobuf.version}</version><scope>provided</scope>
    </dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId><scope>provided</scope></dependency>

    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.vintage</groupId><artifactId>junit-vintage-engine</artifactId><scope>test</scope></dependency>
    <dependency><groupId>junit</groupId><artifactId>junit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-test</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-json</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-jdbc</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.h2database</groupId><artifactId>h2</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <resources>
      <!-- The generated NOTICE includes this one. -->
      <resource><directory>src/main/resources</directory><excludes><exclude>META-INF/NOTICE</exclude></excludes></resource>
      <resource><directory>${generated}</directory></resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>broker</id>
            <phase>generate-resources</phase>
            <goals><goal>exec</goal></goals>
            <configuration>
              <commandlineArgs>node packaging/maven-resources.ts broker ${platforms} "${generated}" ${project.url}</commandlineArgs>
            </configuration>
          </execution>
          <execution>
            <id>node-for-tests</id>
            <phase>generate-test-resources</phase>
            <goals><goal>exec</goal></goals>
            <configuration>
              <skip>${maven.test.skip}</skip>
              <commandlineArgs>node packaging/maven-resources.ts node local "${project.build.testOutputDirectory}"</commandlineArgs>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
        <executions>
          <execution>
            <id>default-compile</id>
            <configuration><compilerArgs><arg>-Xlint:all,-classfile,-processing,-path</arg></compilerArgs></configuration>
          </execution>
        </executions>
      </plugin>
      <!-- Only the package "spring" sees Spring and Jackson. One execution may find no test, so a wrong name in -Dtest is no error. -->
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.7.0</version>
        <configuration>
          <runOrder>alphabetical</runOrder>
          <failIfNoSpecifiedTests>false</failIfNoSpecifiedTests>
        </configuration>
        <executions>
          <execution>
            <id>default-test</id>
            <configuration>
              <test>${test}, !**/spring/**/*, !**/schemas/**/*</test>
              <classpathDependencyExcludes>org.springframework*:*,*.jackson.*:*</classpathDependencyExcludes>
            </configuration>
          </execution>
          <execution>
            <id>spring</id>
            <goals><goal>test</goal></goals>
            <configuration>
              <test>${test}, !**/plain/**/*, !**/kafkalitecluster/*</test>
              <classpathDependencyExcludes>${spring.test.excludes}</classpathDependencyExcludes>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive><manifestEntries><Automatic-Module-Name>io.github.kafkalitecluster</Automatic-Module-Name></manifestEntries></archive>
          <!-- Never shade the shaded jar of an earlier build. -->
          <forceCreation>true</forceCreation>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
        <version>3.6.2</version>
        <executions>
          <execution>
            <goals><goal>shade</goal></goals>
            <configuration>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <artifactSet><includes><include>com.google.code.gson:gson</include></includes></artifactSet>
              <filters>
                <filter><artifact>com.google.code.gson:gson</artifact><includes><include>com/**</include></includes></filter>
              </filters>
              <relocations>
                <relocation>
                  <pattern>com.google.gson</pattern>
                  <shadedPattern>io.github.kafkalitecluster.shaded.gson</shadedPattern>
                </relocation>
              </relocations>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-javadoc-plugin</artifactId>
        <version>3.12.0</version>
        <configuration>
          <doclint>all,-missing</doclint>
          <legacyMode>true</legacyMode>
          <failOnWarnings>true</failOnWarnings>
        </configuration>
        <executions><execution><goals><goal>jar</goal></goals></execution></executions>
      </plugin>
      <plugin>
        <artifactId>maven-source-plugin</artifactId>
        <version>3.5.0</version>
        <configuration><excludes><exclude>**/program/**</exclude></excludes></configuration>
        <executions><execution><goals><goal>jar-no-fork</goal></goals></execution></executions>
      </plugin>
      <!-- Users get none of the dependencies above, so their POM lists none. -->
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <configuration><pomElements><dependencies>remove</dependencies></pomElements></configuration>
      </plugin>
      <!-- `mvn spotless:apply` formats the sources. -->
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <version>3.12.0</version>
        <configuration>
          <java>
            <includes><include>src/main/**/*.java</include></includes>
            <palantirJavaFormat><version>2.103.0</version></palantirJavaFormat>
            <removeUnusedImports/>
          </java>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>boot4</id>
      <properties>
        <junit-jupiter.version>6.1.3</junit-jupiter.version>
        <spring-boot.version>4.2.1</spring-boot.version>
        <jackson3.version>3.3.1</jackson3.version>
        <avro.version>1.12.2</avro.version>
        <protobuf.version>4.37.1</protobuf.version>
        <kafka.version>4.4.0</kafka.version>
        <maven.compiler.testRelease>25</maven.compiler.testRelease>
        <spring.test.excludes/>
      </properties>
      <dependencies>
        <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-kafka</artifactId><scope>test</scope></dependency>
      </dependencies>
    </profile>

    <!-- These choose Node.js in a user's build. In our own, .mvn/maven.config turns them off, because the jars may not exist yet. -->
    <profile>
      <id>linux-x64</id>
      <activation><os><name>linux</name><arch>amd64</arch></os></activation>
      <dependencies>
        <dependency>
          <groupId>${project.groupId}</groupId><artifactId>kafka-lite-cluster-node</artifactId><version>${project.version}</version>
          <classifier>linux-x64</classifier><scope>runtime</scope>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <id>linux-arm64</id>
      <activation><os><name>linux</name><arch>aarch64</arch></os></activation>
      <dependencies>
        <dependency>
          <groupId>${project.groupId}</groupId><artifactId>kafka-lite-cluster-node</artifactId><version>${project.version}</version>
          <classifier>linux-arm64</classifier><scope>runtime</scope>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <id>macos-x64</id>
      <activation><os><family>mac</family><arch>x86_64</arch></os></activation>
      <dependencies>
        <dependency>
          <groupId>${project.groupId}</groupId><artifactId>kafka-lite-cluster-node</artifactId><version>${project.version}</version>
          <classifier>macos-x64</classifier><scope>runtime</scope>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <id>macos-arm64</id>
      <activation><os><family>mac</family><arch>aarch64</arch></os></activation>
      <dependencies>
        <dependency>
          <groupId>${project.groupId}</groupId><artifactId>kafka-lite-cluster-node</artifactId><version>${project.version}</version>
          <classifier>macos-arm64</classifier><scope>runtime</scope>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <id>windows-x64</id>
      <activation><os><family>windows</family><arch>amd64</arch></os></activation>
      <dependencies>
        <dependency>
          <groupId>${project.groupId}</groupId><artifactId>kafka-lite-cluster-node</artifactId><version>${project.version}</version>
          <classifier>windows-x64</classifier><scope>runtime</scope>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <id>windows-arm64</id>
      <activation><os><family>windows</family><arch>aarch64</arch></os></activation>
      <dependencies>
        <dependency>
          <groupId>${project.groupId}</groupId><artifactId>kafka-lite-cluster-node</artifactId><version>${project.version}</version>
          <classifier>windows-arm64</classifier><scope>runtime</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
