import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { describeKind, problemKinds } from '#metadata';
import { createCollectors, scrapeMetrics } from '#metrics';
import { readRecording, recordedMetrics } from './campaigns/alerts/recording.ts';
import { stories } from './campaigns/alerts/stories.ts';

const root = join(import.meta.dirname, '..');
const text = (path: string) => readFileSync(join(root, path), 'utf8');
const alerts = text('deploy/prometheus/alerts.yml');
const dashboard = text('deploy/grafana/dashboards/kafka-lite-cluster.json');

const collectors = createCollectors({ cluster: {} as never, http: { all: () => [] }, process: () => [] });
const definitions = [...collectors.flatMap(({ metrics }) => metrics), ...scrapeMetrics];
const series = new Set(
  definitions.flatMap(({ name, type }) => {
    if (type === 'histogram') return [`${name}_bucket`, `${name}_sum`, `${name}_count`];
    return type === 'summary' ? [name, `${name}_sum`, `${name}_count`] : [name];
  }),
);
const fromProcess = ['process_cpu_seconds_total', 'process_resident_memory_bytes', 'process_start_time_seconds'];

const { groups } = parse(alerts) as { groups: { rules: { alert?: string; expr: string; labels?: { severity: string } }[] }[] };
const rules = groups.flatMap((group) => group.rules).filter(({ alert }) => alert !== undefined);
const { panels } = JSON.parse(dashboard) as {
  panels: { type: string; title: string; targets?: { expr: string; legendFormat?: string }[] }[];
};

test('metric names are unique, and only the names of counters end with _total', () => {
  const names = definitions.map(({ name }) => name);

  expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([]);
  for (const { name, type } of definitions) expect([name, name.endsWith('_total')]).toEqual([name, type === 'counter']);
});

test.each([
  ['the Prometheus alerts', alerts],
  ['the Grafana dashboard', dashboard],
])('%s uses only metrics that exist', (_, content) => {
  const usedMetrics = new Set(
    content.match(/\b(kafka|kafkalite|process|nodejs)_[a-z0-9_]+(?=[[{) ]| *$)/gm)!.filter((name) => name !== 'kafka_cluster'),
  );
  expect(usedMetrics.size).toBeGreaterThan(10);

  expect([...usedMetrics].filter((name) => !series.has(name) && !fromProcess.includes(name))).toEqual([]);
});

test.each(problemKinds)('the problem %s has exactly one alert, whose severity matches the level of the problem', (kind) => {
  const found = rules.filter(({ expr }) => expr.startsWith(`kafkalite:problem{kind="${kind}"}`));

  expect(found.map(({ labels }) => labels?.severity)).toEqual([{ fail: 'critical', warn: 'warning' }[describeKind(kind).level]]);
});

test('every alert that is not based on a kafkalite:problem metric fires in a recorded scenario or a handwritten test case', () => {
  const recorded = Object.values(stories).flatMap((story) => story.alerts.map((alert) => `KafkaLite${alert.split(' ')[0]}`));
  const written = text('test/compatibility/clients/prometheus/alert-cases.yml').match(/KafkaLite\w+/g)!;

  const others = rules.filter(({ expr }) => !expr.startsWith('kafkalite:problem')).map(({ alert }) => alert);

  expect([...recorded, ...written]).toEqual(expect.arrayContaining(others));
});

test('the recorded scenarios contain the metrics that the alert rules use; if not, run `npm run campaign alerts -- --write`', () => {
  const recorded = new Set(Object.keys(stories).flatMap((story) => [...readRecording(story).keys()]));

  expect(new Set([...recorded].map((each) => each.split('{')[0]))).toEqual(recordedMetrics);
  for (const each of recorded) {
    const [name, ...labels] = each.match(/\w+(?=[{=])/g)!;
    if (name === 'up' || fromProcess.includes(name)) continue;
    const definition = definitions.find((candidate) => candidate.name === name);
    expect(definition && ['instance', ...definition.labels], each).toEqual(expect.arrayContaining(labels));
    if (name === 'kafkalite_problem') expect(problemKinds, each).toContain(/kind="(.*?)"/.exec(each)![1]);
  }
});

test("the dashboard's tiles show current values, and show Unknown if there is no data", () => {
  const tiles = panels.filter(({ type }) => type === 'stat');
  expect(tiles.length).toBeGreaterThan(5);

  const steps = expect.arrayContaining([{ color: 'text', value: null }]);
  const defaults = { noValue: 'Unknown', thresholds: { steps } };
  for (const tile of tiles)
    expect(tile, tile.title).toMatchObject({ targets: [{ instant: true, range: false }], fieldConfig: { defaults } });
});

test('graphs by topic, group, API or route have a limited number of lines', () => {
  const queries = panels.flatMap(({ type, targets = [] }) => (type === 'timeseries' ? targets.map(({ expr }) => expr) : []));

  expect(queries.filter((expr) => /by \([^)]*(topic|group|api|route)/.test(expr) && !/topk\(|api=~"[\w|]+"/.test(expr))).toEqual([]);
});

test("the dashboard is Grafana's home page in compose.yaml", () => {
  const { volumes, environment } = parse(text('compose.yaml')).services.grafana;

  const [, folder] = /^(.*)\/kafka-lite-cluster\.json$/.exec(environment.GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH)!;

  expect(volumes).toContain(`./deploy/grafana/dashboards:${folder}:ro`);
});

test('docs/operating/metrics.md lists exactly the alerts that are defined for Prometheus', () => {
  const page = text('docs/operating/metrics.md');

  expect([...page.matchAll(/^\| (KafkaLite\w+) \|/gm)].map(([, name]) => name).sort()).toEqual(
    [...alerts.matchAll(/- alert: (\w+)/g)].map(([, name]) => name).sort(),
  );
});

// Without an address, `doctor` checks only the machine, and the other commands ask the cluster at localhost:8080.
test('each command in an alert or a panel has the address of the cluster or of its bucket', () => {
  const commands = `${alerts}${dashboard}`.match(/(?<=Run kafka-lite-cluster )[^.]+/g)!;
  expect(commands.length).toBeGreaterThan(10);

  const flagOf = (command: string) => (command.startsWith('backup verify') ? ' --bucket=URL' : ' -b HOST:PORT');
  expect(commands.filter((command) => !command.includes(flagOf(command)))).toEqual([]);
});

test('alerts say "broker" before an id, and "broker at" before an address', () => {
  expect(alerts.match(/.*(?<!broker at )\{\{ \$labels\.instance \}\}.*/g)).toBeNull();
});

test("the dashboard's legends name each broker by its id", () => {
  const legends = panels.flatMap(({ targets = [] }) => targets.map(({ legendFormat = '' }) => legendFormat));

  expect(new Set(legends.filter((legend) => /instance|broker|follower/.test(legend)))).toEqual(
    new Set(['broker {{broker}} ({{instance}})', 'broker {{follower}}']),
  );
});

test('graphs of the records and bytes in and out omit internal topics', () => {
  const selectors = panels
    .flatMap(({ targets = [] }) => targets)
    .flatMap(({ expr }) => expr.match(/brokertopicmetrics_(messages|bytes)\w+\{.*?\}/g) ?? []);
  expect(selectors.length).toBeGreaterThan(2);

  for (const selector of selectors) {
    const omitted = new RegExp(`^(${/topic!~"(.*?)"/.exec(selector)?.[1]})$`);
    const topics = ['orders', '_orders', '__consumer_offsets', '__transaction_state', '__share_group_state', '_schemas'];
    expect(
      topics.filter((topic) => !omitted.test(topic)),
      selector,
    ).toEqual(['orders', '_orders']);
  }
});
