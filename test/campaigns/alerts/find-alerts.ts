import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promtool } from '../../compatibility/clients/prometheus/prometheus-process.ts';
import { type Recording, rulesFile } from './recording.ts';

const scrapeIntervalSeconds = 15;
/** Longer than the `for` of every alert, except the one for goals. */
const holdSeconds = 32 * 60;

/**
 * Finds the alerts that fire at any time of each recording. Scrapes count as 15 s apart, and the last one then repeats for 32 minutes.
 * Each recording is a cluster in the same Prometheus, so a rule that mixes up clusters fails too.
 * @returns by recording, the sorted names without `KafkaLite`, each with its broker or group if it has one
 */
export async function findAlerts(prometheus: string, recordings: ReadonlyMap<string, Recording>): Promise<Record<string, string[]>> {
  const all = [...recordings].flatMap(([name, recording]) => [...recording].map(([series, values]) => ({ name, series, values })));
  const scrapes = Math.max(...all.map(({ values }) => values.length)) + holdSeconds / scrapeIntervalSeconds;
  const input = all.map(({ name, series, values }) => ({
    series: series.replace('{', `{job="kafka-lite-cluster",kafka_cluster="${name}",`),
    // Prometheus marks a series as stale when a scrape lacks it.
    values: Array.from({ length: scrapes + 1 }, (_, index) => (values[index] ?? values.at(-1)!).replace('_', 'stale')).join(' '),
  }));
  const [interval, end] = [`${scrapeIntervalSeconds}s`, `${scrapes * scrapeIntervalSeconds}s`];
  // promtool prints results only when they differ from the expected ones, so expect none.
  const query = { expr: `max_over_time(ALERTS{alertstate="firing"}[${end}])`, eval_time: end, exp_samples: [] };
  const tests = [{ interval, input_series: input, promql_expr_test: [query] }];
  const directory = mkdtempSync(join(tmpdir(), 'kafka-lite-alerts-'));
  try {
    const file = join(directory, 'test.yml');
    writeFileSync(file, JSON.stringify({ rule_files: [rulesFile], evaluation_interval: interval, tests }));
    const { code, stdout, stderr } = await promtool(prometheus, ['test', 'rules', file]);
    const alerts = [...(stdout + stderr).matchAll(/\{[^{}]*alertname=[^{}]*\}/g)].map(([labels]) =>
      Object.fromEntries([...labels.matchAll(/(\w+)="([^"]*)"/g)].map(([, label, value]) => [label!, value!])),
    );
    if (code !== 0 && alerts.length === 0) throw new Error(`promtool failed: ${stdout}${stderr}`);
    const alertsOf = (name: string) => alerts.filter((labels) => labels['kafka_cluster'] === name).map(describeAlert);
    return Object.fromEntries([...recordings.keys()].map((name) => [name, alertsOf(name).sort()]));
  } finally {
    rmSync(directory, { recursive: true });
  }
}

function describeAlert({ alertname, broker, follower, instance, consumergroup }: Record<string, string>): string {
  return `${alertname!.replace('KafkaLite', '')} ${broker ?? follower ?? instance ?? consumergroup ?? ''}`.trim();
}
