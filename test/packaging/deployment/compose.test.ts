import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { thirdParty } from '../../compatibility/clients/installed.ts';
import { run, runSuccessfully } from '../../support/processes.ts';
import { buildComposeReader, hasGo, migratedCompose, type Project, readCompose, type Service } from './compose-file.ts';

const root = join(import.meta.dirname, '..', '..', '..');

describe('compose.yaml', { timeout: 180_000 }, () => {
  test('compose.yaml mounts only existing files and declared volumes', async () => {
    const { services, volumes } = await readCompose();
    const sources = Object.values(services).flatMap((service) => (service.volumes ?? []).map((volume) => volume.split(':')[0]!));

    expect(sources.filter((source) => (source.startsWith('.') ? !existsSync(join(root, source)) : !(source in volumes)))).toEqual([]);
    expect(sources.length).toBeGreaterThan(6);
  });

  test('the Prometheus configuration has the host name and port of every broker', async () => {
    const { services } = await readCompose();
    const brokers = Object.entries(services).filter(([, { build }]) => build !== undefined);
    const addresses = brokers.map(([name, { environment }]) => `${name}:${/INSIDE:\/\/:(\d+)/.exec(environment!['KAFKA_LISTENERS']!)![1]}`);
    const targets = readFileSync(join(root, 'deploy', 'compose', 'targets.yml'), 'utf8');

    expect(addresses).toEqual(['kafka-1:9092', 'kafka-2:9092', 'kafka-3:9092']);
    expect([...targets.matchAll(/'([^']+:\d+)'/g)].map(([, target]) => target)).toEqual(addresses);
  });
});

describe.runIf(hasGo)('compose-go, the parser of docker compose (skipped without Go)', { timeout: 330_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'kafka-lite-compose-'));
  let reader: string;
  beforeAll(async () => {
    reader = await buildComposeReader(folder);
  }, 330_000);
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  test('compose-go accepts compose.yaml and finds the same services and environment variables as readCompose', async () => {
    const { services } = JSON.parse(await runSuccessfully(reader, [join(root, 'compose.yaml')])) as Project;
    const ours = (await readCompose()).services;

    const environments = (of: Readonly<Record<string, { environment?: object }>>) =>
      Object.fromEntries(Object.entries(of).map(([name, { environment }]) => [name, environment]));
    expect(environments(services)).toEqual(environments(ours));
    for (const { build, ports = [], volumes = [] } of Object.values(services)) {
      if (build !== undefined) expect(existsSync(join(build.context, build.dockerfile))).toBe(true);
      for (const { host_ip } of ports) expect(host_ip).toBe('127.0.0.1');
      for (const { type, source, read_only } of volumes)
        if (type === 'bind') expect([source, existsSync(source), read_only]).toEqual([source, true, true]);
    }
    expect(
      Object.values(services)
        .flatMap(({ ports = [] }) => ports.map(({ published }) => published))
        .sort(),
    ).toEqual(['3000', '8081', '8082', '8083', '9090']);
  });

  test('compose-go accepts the Compose file in docs/migration.md', async () => {
    const file = join(folder, 'migrated.yaml');
    writeFileSync(file, migratedCompose());

    expect(Object.keys((JSON.parse(await runSuccessfully(reader, [file])) as Project).services)).toEqual(['kafka', 'topics']);
  });

  test.each([
    { what: 'an unknown key', change: (text: string) => text.replace('restart:', 'restrat:'), expectedOutput: 'restrat' },
    { what: 'an invalid port', change: (text: string) => text.replace("'127.0.0.1:8081:8081'", 'none'), expectedOutput: 'none' },
    { what: 'an undeclared volume', change: (text: string) => text.replace('  data-1:\n', ''), expectedOutput: 'data-1' },
    { what: 'a missing service', change: (text: string) => text.replace('[prometheus]', '[prometeus]'), expectedOutput: 'prometeus' },
  ])('compose-go rejects a compose.yaml with $what', async ({ change, expectedOutput }) => {
    const file = join(folder, 'compose.yaml');
    writeFileSync(file, change(readFileSync(join(root, 'compose.yaml'), 'utf8')));

    expect(await run(reader, [file])).toMatchObject({ code: 1, stderr: expect.stringContaining(expectedOutput) });
  });
});

test.runIf(thirdParty.prometheus !== undefined)(
  'Prometheus and Grafana find their configuration where compose.yaml mounts it (skipped without Prometheus)',
  { timeout: 60_000 },
  async () => {
    const { prometheus, grafana } = (await readCompose()).services as Record<'prometheus' | 'grafana', Service>;
    const folder = mkdtempSync(join(tmpdir(), 'kafka-lite-prometheus-'));
    try {
      for (const [source, target] of mounts(prometheus)) cpSync(join(root, source), join(folder, target), { recursive: true });
      const promtool = join(dirname(thirdParty.prometheus!), 'promtool');
      const ended = await run(promtool, ['check', 'config', join(folder, 'etc', 'prometheus', 'prometheus.yml')]);
      expect(ended, ended.stderr).toMatchObject({ code: 0, stdout: expect.stringMatching(/1 rule files found[\s\S]*\d+ rules found/) });
      expect(existsSync(join(folder, 'etc', 'prometheus', 'targets.yml'))).toBe(true);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
    const provider = readFileSync(join(root, 'deploy', 'grafana', 'provisioning', 'dashboards', 'kafka-lite-cluster.yml'), 'utf8');
    expect(mounts(grafana).map(([, target]) => target)).toEqual(['/etc/grafana/provisioning', /path: (\S+)/.exec(provider)![1]]);
  },
);

/** Returns the files of this repository that a container mounts, with their paths in the repository and in the container. */
function mounts({ volumes = [] }: Service): [source: string, target: string][] {
  return volumes.filter((volume) => volume.startsWith('.')).map((volume) => volume.split(':') as [string, string]);
}

const hasSystemd = spawnSync('systemd-analyze', ['--version']).status === 0;

test.runIf(hasSystemd)('systemd accepts the shipped unit', async () => {
  const unit = join(root, 'deploy', 'systemd', 'kafka-lite-cluster@.service');
  const ended = await run('systemd-analyze', ['verify', '--man=no', unit.replace('@.', '@1.'), unit]);

  // systemd-analyze also reports that the command of the unit does not exist. Ignore this error, because the command is not installed here.
  const errors = ended.stderr.split('\n').filter((line) => line.includes('kafka-lite-cluster@') && !line.includes('is not executable'));
  expect(errors).toEqual([]);
});
