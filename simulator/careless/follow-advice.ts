/** An operator who knows nothing but the messages of the brokers and of `doctor`, and does exactly what they say. */

import { describeTopics } from '#admin';
import { executeRecoveries, planRecoveries } from '#admin/recover/index.ts';
import { abortHangingTransaction } from '#admin/transactions/abort-transaction.ts';
import { findHangingTransactions } from '#admin/transactions/hanging-transactions.ts';
import { recoverCluster } from '#broker';
import { alterSettings, type Cluster } from '#client';
import { NetworkError } from '#platform';
import { KafkaError } from '#protocol';
import { SimulatedClient } from '../clients/simulated-client.ts';
import { copyFiles, dataDirectory } from '../data-files.ts';
import { brokerPort } from '../simulated-cluster.ts';
import type { CarelessOperatorOptions as Tools } from './operator.ts';

interface Remedy {
  readonly name: string;
  readonly advice: RegExp;
  /** @returns false if there was nothing to do */
  apply(tools: Tools, host: string, match: RegExpExecArray): unknown;
}

/** Those that lose the least come first. */
const remedies: readonly Remedy[] = [
  { name: 'corrected --peers', advice: /remove it from --peers|add the other brokers to --peers/i, apply: correctPeers },
  {
    name: 'moved a data directory away',
    advice: /move the (?:data )?directory away, and start with a new one(?: and --peers=(\S+)\.)?/i,
    apply(tools, host, [, peers]) {
      moveAway(tools, host);
      if (peers !== undefined) tools.hosts.cluster.setPeers(host, peers.replaceAll(`:${brokerPort}`, '').split(','));
      tools.hosts.startLater(host, 0);
    },
  },
  { name: 'ran quorum recover', advice: /quorum recover/, apply: recoverQuorum },
  {
    name: 'ran topic recover',
    advice: /"topic recover"/,
    apply: (tools, host) =>
      runCommand(tools, host, async (cluster) => {
        const plans = await planRecoveries(cluster, await describeTopics(cluster, []));
        const failures = [...(await executeRecoveries(cluster, plans)).values()];
        // The command can find more damage, or a copy. The operator reads its output, and the next action repeats it.
        const asksAgain = failures.some((failure) => failure !== 'no replica' && /Run the command again/.test(failure.errorMessage ?? ''));
        return failures.length < plans.length || asksAgain;
      }),
  },
  {
    name: 'allowed an unclean leader',
    advice: /set unclean\.leader\.election\.enable=true for (\w+)/,
    apply: (tools, host, [, name]) =>
      runCommand(tools, host, (cluster) =>
        alterSettings(cluster, { kind: 'topic', name: name! }, { 'unclean.leader.election.enable': 'true' }),
      ),
  },
  {
    name: 'switched a broker on',
    advice: /broker (\d+) is fenced/,
    apply({ hosts: { cluster } }, _host, [, id]) {
      const off = cluster.members.filter(({ nodeId, duty }) => duty === 'off' && id === String(nodeId));
      for (const { name } of off) cluster.setDuty(name, 'member');
      return off.length > 0;
    },
  },
  {
    name: 'switched a voter on',
    advice: /voters must be up; no response from ([^;]+)/,
    apply({ hosts: { cluster } }, _host, [, addresses]) {
      const off = cluster.members.filter(({ name, duty }) => duty === 'off' && addresses!.includes(`${name}:`));
      for (const { name } of off) cluster.setDuty(name, 'member');
      return off.length > 0;
    },
  },
  {
    name: 'aborted a hanging transaction',
    // `doctor` searches for them, and prints the command.
    advice: /^ready/,
    apply: (tools, host) =>
      runCommand(tools, host, async (cluster) => {
        const { hanging } = await findHangingTransactions(cluster);
        for (const each of hanging) await abortHangingTransaction(cluster, { ...each, startOffset: each.firstOffset });
        return hanging.length > 0;
      }),
  },
  {
    name: 'restarted a broker',
    advice: /restart this broker/,
    async apply({ hosts, waitFor }, host) {
      await waitFor(hosts.cluster.stop(host));
      hosts.startLater(host, 0);
    },
  },
  { name: 'stopped a retired broker', advice: /is retired: stop it/, apply: ({ hosts }, host) => hosts.cluster.setDuty(host, 'off') },
  {
    name: 'started a new cluster',
    advice: /stop all brokers, and give each a new data directory/,
    apply(tools) {
      for (const host of tools.hosts.cluster.switchedOn) {
        moveAway(tools, host);
        correctPeers(tools, host);
        tools.hosts.startLater(host, 0);
      }
    },
  },
];

/** What each broker has printed when it stopped, or says at /readyz. */
export function readMessages({ hosts }: Tools): [host: string, message: string][] {
  return hosts.cluster.switchedOn.map((host) => {
    const broker = hosts.cluster.broker(host);
    if (broker === undefined) return [host, hosts.refusals.get(host) ?? ''];
    const { ready, why } = broker.status.readiness();
    return [host, ready ? `${why}; ${broker.health.trouble ?? ''}` : why];
  });
}

/** Follows one piece of advice. @returns its name; undefined if no message has any */
export async function followAdvice(tools: Tools): Promise<string | undefined> {
  for (const { name, advice, apply } of remedies) {
    for (const [host, message] of readMessages(tools)) {
      const match = advice.exec(message);
      if (match === null || (await apply(tools, host, match)) === false) continue;
      tools.note(`times that the operator ${name}`, `${host} has said: ${message}`);
      return name;
    }
  }
  return undefined;
}

function correctPeers({ hosts }: Tools, host: string): boolean {
  const { cluster } = hosts;
  const before = cluster.peersOf(host).join();
  cluster.setPeers(host, cluster.switchedOn);
  if (cluster.peersOf(host).join() === before) return false;
  if (cluster.isUp(host)) cluster.kill(host);
  hosts.startLater(host, 0);
  return true;
}

function moveAway({ hosts: { cluster, nowMs } }: Tools, host: string): void {
  if (cluster.isUp(host)) cluster.kill(host);
  const files = [...copyFiles(cluster.world.node(host).disk)];
  cluster.restoreDisk(host, new Map(files.map(([path, content]) => [path.replace(`${dataDirectory}/`, `/old-${nowMs}/`), content])));
}

/** The steps of docs/operating/lost-disks.md, "A majority of the voters". */
async function recoverQuorum(tools: Tools, reporter: string): Promise<boolean> {
  const { hosts, waitFor, run } = tools;
  const { cluster } = hosts;
  const members = cluster.switchedOn.filter((host) => hosts.clusterIdOn(host) === hosts.clusterIdOn(reporter));
  for (const host of members) if (cluster.isUp(host)) cluster.kill(host);
  const recover = async (host: string, execute: boolean) => {
    const { platform } = cluster.world.node(host);
    const log = await waitFor(recoverCluster({ platform, directory: dataDirectory, execute }).catch(ignoreFailure));
    cluster.kill(host);
    return log ? [{ ...log, host }] : [];
  };
  const logs = [];
  for (const host of members) logs.push(...(await recover(host, false)));
  const [best] = logs.sort((a, b) => b.lastEpoch - a.lastEpoch || Number(b.endOffset - a.endOffset));
  if (best === undefined) {
    for (const host of members) moveAway(tools, host);
  } else {
    await recover(best.host, true);
    hosts.startLater(best.host, 0);
    await run(20_000, () => hosts.isReady(best.host));
    for (const host of members) cluster.setPeers(host, [...new Set([...cluster.peersOf(host), best.host])]);
  }
  for (const host of members) hosts.startLater(host, 0);
  return true;
}

function runCommand({ hosts, waitFor, note }: Tools, host: string, command: (cluster: Cluster) => Promise<unknown>): Promise<unknown> {
  const client = new SimulatedClient(hosts.cluster.world, 'operator', [{ host, port: brokerPort }], { usesPrivateApis: true });
  const report = (error: unknown) => {
    note('commands that failed', String(error));
    return ignoreFailure(error);
  };
  return waitFor(command(client.remoteCluster(5000)).catch(report));
}

function ignoreFailure(error: unknown): false {
  if (error instanceof KafkaError || error instanceof NetworkError) return false;
  throw error;
}
