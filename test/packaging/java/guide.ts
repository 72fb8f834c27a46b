/** Turns the code blocks of docs/java.md into a project, as a reader would. */
import { expect } from 'vitest';
import { codeBlocksOf } from '../../support/pages.ts';
import { type Build, type BuildTool, endOf, JavaProject } from './project.ts';

const springBoot = '4.2.1';
const blocks = codeBlocksOf('docs/java.md');
const fileComment = /^(?:\/\/|#) (src\/\S+)\n/;
const findBlock = (language: string) => blocks.find((block) => block.language === language && !fileComment.test(block.code))!.code;

export const story = findBlock('text');

/** What Spring Initializr writes for Kafka, JDBC and H2. */
const dependencies = [
  { name: 'org.springframework.boot:spring-boot-starter-kafka', maven: 'compile', gradle: 'implementation' },
  { name: 'org.springframework.boot:spring-boot-starter-jdbc', maven: 'compile', gradle: 'implementation' },
  { name: 'com.h2database:h2', maven: 'runtime', gradle: 'runtimeOnly' },
  { name: 'org.springframework.boot:spring-boot-starter-kafka-test', maven: 'test', gradle: 'testImplementation' },
  { name: 'org.springframework.boot:spring-boot-starter-jdbc-test', maven: 'test', gradle: 'testImplementation' },
];

export function createGuideProject(tool: BuildTool): JavaProject {
  const project = new JavaProject();
  if (tool === 'Maven') project.write('pom.xml', describePom());
  else project.write('build.gradle.kts', describeGradleBuild());
  writeFiles(project, '');
  return project;
}

export function exploreWallet(project: JavaProject): void {
  const file = 'src/test/java/shop/WalletTest.java';
  project.replace(file, '@Test', '@Explore');
  project.replace(file, 'import org.junit.jupiter.api.Test;', 'import io.github.kafkalitecluster.Explore;');
}

export function fixWallet(project: JavaProject): void {
  project.replace('src/main/java/shop/Wallet.java', /database\.update\("insert .*\n/, findBlock('java'));
}

/** Expects that only the explored test has failed, and that the output has these lines in this order. */
export function expectStory(build: Build, lines: readonly string[]): void {
  expect(build.classes, endOf(build)).toEqual({
    WalletTest: 'failed',
    OutageTest: 'passed',
    ProducerTest: 'passed',
    PricesTest: 'passed',
    ImportingTest: 'passed',
  });
  const from = build.output.lastIndexOf(lines[0]!);
  expect(from, endOf(build)).toBeGreaterThan(-1);
  const printed = build.output.slice(from).split('\n');
  expect([...new Set(printed.map((line) => line.trim()).filter((line) => lines.includes(line)))], endOf(build)).toEqual(lines);
}

/** The distinct lines of the guide's story, without indentation. */
export const storyLines = [...new Set(story.split('\n').map((line) => line.trim()))].filter((line) => line !== '' && line !== '...');

/** Writes the code blocks that have this tag and name their file. */
export function writeFiles(project: JavaProject, tag: string): void {
  for (const { code } of blocks.filter((block) => block.tag === tag)) {
    const [, file] = fileComment.exec(code) ?? [];
    if (file !== undefined) project.write(file, code);
  }
}

function describePom(): string {
  const describe = ({ name, maven }: (typeof dependencies)[number]) => {
    const [group, artifact] = name.split(':');
    return `<dependency><groupId>${group}</groupId><artifactId>${artifact}</artifactId><scope>${maven}</scope></dependency>`;
  };
  return `<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>${springBoot}</version>
    <relativePath/>
  </parent>
  <groupId>shop</groupId>
  <artifactId>wallet</artifactId>
  <version>1</version>
  <properties><java.version>25</java.version></properties>
  <dependencies>
    ${dependencies.map(describe).join('\n')}
    ${findBlock('xml')}
  </dependencies>
</project>
`;
}

/** Imports Spring's versions as a platform, so that the build needs no repository for plugins. */
function describeGradleBuild(): string {
  return `plugins { java }
repositories {
  mavenLocal()
  mavenCentral()
}
dependencies {
  implementation(platform("org.springframework.boot:spring-boot-dependencies:${springBoot}"))
  ${dependencies.map(({ name, gradle }) => `${gradle}("${name}")`).join('\n')}
  testRuntimeOnly("org.junit.platform:junit-platform-launcher")
  ${findBlock('kotlin')}
}
tasks.test {
  useJUnitPlatform()
  testLogging.exceptionFormat = org.gradle.api.tasks.testing.logging.TestExceptionFormat.FULL
}
`;
}
