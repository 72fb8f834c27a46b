<?xml version="1.0" encoding="UTF-8"?>
<!-- Builds all three artifacts, and has what their POMs share. It is not published, because their POMs are flattened. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" child.project.url.inherit.append.path="false">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.github.kafka-lite-cluster</groupId>
  <artifactId>kafka-lite-cluster-parent</artifactId>
  <version>${revision}</version>
  <packaging>pom</packaging>

  <url>${repository.url}</url>
  <!-- The licenses of Node.js. The module's own POM replaces them. -->
  <licenses>
    <license><name>MIT</name><url>https://spdx.org/licenses/MIT.html</url><comments>Node.js</comments></license>
    <license>
      <name>Licenses of the libraries in Node.js</name><url>https://github.com/nodejs/node/blob/main/LICENSE</url>
      <comments>V8, OpenSSL, ICU, libuv and others. META-INF/LICENSE has the texts.</comments>
    </license>
  </licenses>
  <developers><developer><name>The kafka-lite-cluster developers</name></developer></developers>
  <scm child.scm.url.inherit.append.path="false" child.scm.connection.inherit.append.path="false">
    <url>${repository.url}</url>
    <connection>scm:git:${repository.url}.git</connection>
  </scm>

  <modules>
    <module>../node</module>
    <module>../node-all</module>
    <module>..</module>
  </modules>

  <properties>
    <!-- packaging/announce-release.ts copies the version from package.json. -->
    <revision>0.1.0</revision>
    <repository.url>https://github.com/kafka-lite-cluster/kafka-lite-cluster</repository.url>
    <!-- "local", "all" or one name, such as "linux-arm64": the platforms that get Node.js. -->
    <platforms>local</platforms>
    <root>${maven.multiModuleProjectDirectory}/..</root>
    <!-- `npm run maven` and the campaign build in a temporary directory. -->
    <target>${project.basedir}/target</target>
    <generated>${project.build.directory}/generated-resources</generated>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2027-01-01T00:00:00Z</project.build.outputTimestamp>
  </properties>

  <build>
    <directory>${target}</directory>
    <pluginManagement>
      <plugins>
        <plugin><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>exec-maven-plugin</artifactId>
          <version>3.8.1</version>
          <!-- npx finds the Node.js of node_modules, which runs TypeScript. -->
          <configuration><executable>npx</executable><workingDirectory>${root}</workingDirectory></configuration>
        </plugin>
        <plugin>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.5.1</version>
          <configuration><archive><addMavenDescriptor>false</addMavenDescriptor></archive></configuration>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.8.0</version>
        <configuration>
          <rules>
            <requireMavenVersion><version>3.10</version></requireMavenVersion>
            <requireJavaVersion><version>25</version></requireJavaVersion>
          </rules>
        </configuration>
        <executions><execution><goals><goal>enforce</goal></goals></execution></executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <version>1.10.2</version>
        <configuration>
          <flattenMode>ossrh</flattenMode>
          <updatePomFile>true</updatePomFile>
          <outputDirectory>${project.build.directory}</outputDirectory>
        </configuration>
        <executions><execution><phase>prepare-package</phase><goals><goal>flatten</goal></goals></execution></executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>no-node-modules</id>
      <activation><file><missing>${maven.multiModuleProjectDirectory}/../node_modules</missing></file></activation>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-enforcer-plugin</artifactId>
            <configuration>
              <rules><alwaysFail><message>Cannot build the broker. Run `npm ci` in the root of the repository.</message></alwaysFail></rules>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- Signs the artifacts, and publishes them to Maven Central: see docs/internals/releasing.md. -->
    <profile>
      <id>release</id>
      <properties><platforms>all</platforms></properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-gpg-plugin</artifactId>
            <version>3.2.8</version>
            <!-- This signer reads the key from the variable MAVEN_GPG_KEY, and needs no keyring. -->
            <configuration><signer>bc</signer></configuration>
            <executions><execution><goals><goal>sign</goal></goals></execution></executions>
          </plugin>
          <plugin>
            <groupId>org.sonatype.central</groupId>
            <artifactId>central-publishing-maven-plugin</artifactId>
            <version>0.12.0</version>
            <extensions>true</extensions>
            <configuration>
              <autoPublish>true</autoPublish>
              <ignorePublishedComponents>true</ignorePublishedComponents>
              <excludeArtifacts><artifact>kafka-lite-cluster-parent</artifact></excludeArtifacts>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
