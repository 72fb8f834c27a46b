import { describe, expect, test, vi } from 'vitest';
import { explore } from '../../../support/explore-command.ts';
import { goProgram, javaProgram, onlyInstalled, type Program } from '../programs.ts';

vi.setConfig({ testTimeout: 600_000 });

const relays = onlyInstalled([javaProgram('Java', 'Relay'), goProgram('franz-go', 'franzRelay')]);
const goRelay = relays.find(({ client }) => client === 'franz-go');
const [orderCount] = onlyInstalled([javaProgram('Kafka Streams', 'OrderCount')]);

/** @returns the JSON report, with the kinds of the faults that the service has survived */
async function reportOn({ command, before }: Program, args: readonly string[], ...flags: readonly string[]) {
  const { stdout, stderr } = await explore([command, ...before, ...args], { flags: ['--json', ...flags] });
  expect(stdout, stderr).not.toBe('');
  const report = JSON.parse(stdout);
  return { ...report, kinds: [...new Set(report.survived?.map((name: string) => name.split(':')[0]))] };
}

const kindsForAll = ['restart', 'redelivery', 'session-expiry', 'failed-write', 'retriable-error', 'crash', 'offset-gaps'];
const survivesAll = (...more: readonly string[]) => ({ passed: true, kinds: expect.arrayContaining([...kindsForAll, ...more]) });

describe.each(relays)('a relay with $client', (relay) => {
  test('the relay loses a record if it ignores a failed write', async () => {
    const report = await reportOn(relay, ['faulty']);

    expect(report).toMatchObject({ passed: false, faults: ['failed-write:invoices#1'] });
    expect(report.message).toMatch(
      /invoices lacks: "ann: invoice for tea".*The write to invoices was never stored.\nCommit an offset, or remove/s,
    );
  });

  test('explore finds no bug in a relay that commits its offsets after its writes', async () => {
    expect(await reportOn(relay, ['corrected'])).toMatchObject(survivesAll('duplicate'));
  });
});

describe.runIf(goRelay !== undefined)('a relay that retries its writes until they succeed', () => {
  test('if the relay commits its offsets before its writes, only a crash makes it lose a record', async () => {
    const report = await reportOn(goRelay!, ['commits-first']);

    expect(report).toMatchObject({ passed: false, faults: ['crash:invoices#1'] });
    expect(report.message).toContain('invoices lacks: "ann: invoice for tea"');
    expect(report.message).not.toContain('also fails with');
  });

  test('the relay service passes `explore` if it commits its offsets last', async () => {
    expect(await reportOn(goRelay!, ['commits-last'])).toMatchObject(survivesAll('duplicate'));
  });
});

describe.runIf(orderCount !== undefined)('a count in Kafka Streams, explored for exactly once', () => {
  test('passes with exactly_once_v2', async () => {
    const report = await reportOn(orderCount!, ['processing.guarantee=exactly_once_v2'], '--guarantee=exactly-once');

    expect(report).toMatchObject(survivesAll('lost-response'));
  });

  test('counts twice with at_least_once', async () => {
    // With the default of 30 s, each run would take that long.
    const settings = ['processing.guarantee=at_least_once', 'commit.interval.ms=1000'];

    const report = await reportOn(orderCount!, settings, '--guarantee=exactly-once', '--fault=redelivery:orders-0@0');

    expect(report).toMatchObject({ passed: false, faults: ['redelivery:orders-0@0'] });
    // Kafka Streams commits on a timer. So the refused commit covers one of Ann's two orders, or both.
    const [, refusedOffset] = /commits offset (\d) of orders-0: UNKNOWN_MEMBER_ID/.exec(report.message) ?? [];
    const count = { 1: 3, 2: 3, 3: 4 }[Number(refusedOffset)];
    expect(report.message).toMatch(new RegExp(`counts also has: .*"ann: ${count}"`));
    expect(report.message).toContain('Kafka Streams then updates its state twice. Set processing.guarantee=exactly_once_v2');
  });
});
