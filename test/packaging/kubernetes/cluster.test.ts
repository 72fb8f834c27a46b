import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { Program } from '#cli/testing.ts';
import { codeBlocksOf } from '../../support/pages.ts';
import { run, runSuccessfully } from '../../support/processes.ts';
import { until } from '../../support/until.ts';
import { ControlPlane, namespace, toolPath } from './control-plane.ts';
import { readIsrHistory } from './isr-history.ts';
import { Kubelet } from './kubelet.ts';
import type { List, Metadata, Pod } from './objects.ts';
import { readData } from './pod-inputs.ts';
import { nodeAddress, Runtime } from './runtime.ts';

const timeoutMs = 240_000;
const page = codeBlocksOf('docs/operating/kubernetes.md');
const exampleValues = page.find(({ language }) => language === 'yaml')!.code;
const [install, readSecrets, upgrade, grow, shrink, replace, installGateway] = page
  .filter(({ note }) => note === 'run by test/packaging/kubernetes/cluster.test.ts')
  .map(({ code }) => code) as [string, string, string, string, string, string, string];
const domain = `${namespace}.svc.cluster.local`;

const folder = mkdtempSync(join(tmpdir(), 'kafka-lite-kubernetes-'));
const runtime = new Runtime(join(folder, 'runtime'));
const plane = new ControlPlane(join(folder, 'plane'), nodeAddress);
const kubelet = new Kubelet(plane, runtime, join(folder, 'kubelet'));

/** `kubectl exec` needs the streams of a real kubelet, so this function replaces it. */
const shellSetUp = `set -eo pipefail
kubectl() { if [ "$1" = exec ]; then sh "${kubelet.execFolder}/$2" "\${@:4}"; else command kubectl "$@"; fi; }`;
const shellOptions = {
  cwd: folder,
  timeoutMs: timeoutMs / 2,
  signal: kubelet.failure.signal,
  env: { PATH: [toolPath, '/usr/sbin'].join(delimiter), HOME: folder, KUBECONFIG: plane.kubeconfig },
};
/** In its own PID namespace, a killed shell leaves no programs behind. */
const inShell = (script: string) => ['--pid', '--fork', '--kill-child', 'bash', '-c', `${shellSetUp}\n${script}`];
const attempt = (script: string) => run('unshare', inShell(script), shellOptions);
const shell = (script: string) => runSuccessfully('unshare', inShell(script), shellOptions);
const cli = (words: string, pod = 'kafka-0') => shell(`kubectl exec ${pod} -- kafka-lite-cluster ${words}`);
const curl = (words: string) => shell(`kubectl exec kafka-0 -- curl -sS --cacert /etc/tls/ca.crt ${words}`);
const scale = (release: string, replicas: number) =>
  `helm upgrade ${release} deploy/kubernetes --reset-then-reuse-values --set replicas=${replicas}`;
const eventually = (holds: () => boolean | Promise<boolean>) => until(holds, { forMs: timeoutMs / 2 });

async function brokersOf(pod = 'kafka-0'): Promise<{ id: number; rack: string | null; role: string; replicas: number }[]> {
  return JSON.parse(await cli('cluster status --json', pod)).brokers;
}

async function isReady(name: string): Promise<boolean> {
  const pod = await plane.get<Pod>(`pods/${name}`);
  return pod?.status.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true;
}

function uidsOf(...pods: string[]): Promise<(string | undefined)[]> {
  return Promise.all(pods.map(async (name) => (await plane.get<Pod>(`pods/${name}`))?.metadata.uid));
}

beforeAll(async () => {
  mkdirSync(join(folder, 'deploy'));
  symlinkSync(join(import.meta.dirname, '..', '..', '..', 'deploy', 'kubernetes'), join(folder, 'deploy', 'kubernetes'));
  await runtime.start();
  await plane.start();
  await kubelet.start();
  await shell(`kubectl create -f '${join(import.meta.dirname, 'service-monitor-crd.yaml')}'`);
}, timeoutMs);

afterAll(async () => {
  kubelet.stop();
  kubelet.failure.abort();
  await plane.stop();
  await runtime.stop();
  rmSync(folder, { recursive: true, force: true });
});

let failedTest: string | undefined;

// Each test continues with the cluster of the one before.
beforeEach(({ onTestFailed, task }) => {
  if (failedTest !== undefined) throw new Error(`an earlier test has failed: ${failedTest}`);
  onTestFailed(() => {
    failedTest = task.name;
    console.error(kubelet.failure.signal.reason, kubelet.logs);
  });
});

afterEach(() => kubelet.failure.signal.throwIfAborted());

describe('a release with the default values', { timeout: timeoutMs }, () => {
  const brokers = ['kafka-0', 'kafka-1', 'kafka-2'];
  const sent: string[] = [];
  let producer: Program;
  let load: NodeJS.Timeout | undefined;
  afterAll(() => clearInterval(load));

  test('starts three voters, each with the zone of its node as its rack', async () => {
    const output = await shell(install);

    expect(output).toContain(`Bootstrap server: kafka.${domain}:9092`);
    expect(await brokersOf()).toMatchObject(['a', 'b', 'c'].map((rack, id) => ({ id, rack })));
    expect(await cli('quorum describe')).toContain('3 voters');
    expect(kubelet.logs).not.toMatch(/^(note|warning): (?!the advertised host)/m);
  });

  test('brokers run as non-root on a read-only file system, in a namespace that rejects root pods', async () => {
    const { spec } = (await plane.get<Pod>('pods/kafka-0'))!;
    const asRoot = { metadata: { name: 'root' }, spec: { ...spec, securityContext: { ...spec.securityContext, runAsUser: 0 } } };

    await expect(plane.send('POST', `/api/v1/namespaces/${namespace}/pods`, asRoot)).rejects.toThrow('violates PodSecurity');
    expect(await shell('kubectl exec kafka-0 -- id -u')).toBe('1000\n');
    expect((await attempt('kubectl exec kafka-0 -- touch /var/tmp/file')).stderr).toContain('Read-only file system');
  });

  test("clients need the login from the release's Secret", async () => {
    await shell(readSecrets);
    const status = (login: string) => curl(`-o /dev/null -w '%{http_code}' ${login} https://kafka.${domain}:9092/v1/topics`);

    expect(await Promise.all(['', '-u admin:wrong', '-u "admin:$(cat admin-password)"'].map(status))).toEqual(['401', '401', '200']);
  });

  test('an upgrade under load restarts every broker, and keeps the passwords and the CA', async () => {
    await cli('topic create orders --partitions=12');
    producer = (await kubelet.runBeside('kafka-0', ['produce', 'orders', '-K:', `--bootstrap-server=kafka.${domain}:9092`])).program;
    load = setInterval(() => producer.type(`${sent.length}:${sent.push(`${sent.length}`) - 1}\n`), 10);
    await eventually(async () => (await cli('consume orders --exit')) !== '');
    const readKept = () => Promise.all(['kafka-auth', 'kafka-ca'].map((name) => readData(plane, 'secrets', name)));
    const [uids, secrets] = [await uidsOf(...brokers), await readKept()];
    writeFileSync(join(folder, 'my-values.yaml'), exampleValues);

    await shell(upgrade);

    expect((await uidsOf(...brokers)).filter((uid) => uids.includes(uid))).toEqual([]);
    expect(await readKept()).toEqual(secrets);
    expectEnoughReplicas();
    expect(await cli('topic list --names --bootstrap-server=kafka-1.example.org:9094')).toBe('orders\npayments\n');
  });

  test('the login of the ServiceMonitor can read metrics from the selected pods, but cannot read records', async () => {
    const { spec } = JSON.parse(await shell('kubectl get servicemonitor kafka -o json'));
    const [{ basicAuth, tlsConfig, path, port }] = spec.endpoints;
    const read = async ({ name, key }: { name: string; key: string }) => (await readData(plane, 'secrets', name))![key];
    const login = `-u ${await read(basicAuth.username)}:${await read(basicAuth.password)}`;
    const selector = Object.entries(spec.selector.matchLabels).map((pair) => pair.join('='));
    const address = (await plane.get<Pod>('pods/kafka-1'))!.status.podIP;
    const get = (path: string) => curl(`${login} --connect-to ::${address}: https://${tlsConfig.serverName}:9092${path}`);

    const services = await plane.get<List<{ metadata: Metadata }>>(`services?labelSelector=${selector}`);

    expect(services!.items).toMatchObject([{ metadata: { name: 'kafka-headless' }, spec: { ports: [{ name: port }] } }]);
    expect(await read(tlsConfig.ca.secret)).toBe(readFileSync(join(folder, 'ca.crt'), 'utf8'));
    expect(await get(path)).toContain('process_open_fds');
    expect(await get('/v1/topics/orders/records')).toContain('AUTHORIZATION_FAILED');
  });

  test("a gateway serves logged-in users, whether it is in the brokers' Helm release or in a separate release", async () => {
    writeFileSync(join(folder, 'client.properties'), 'security.protocol=SASL_SSL\nssl.truststore.location=/etc/gateway/client/ca.crt\n');

    await shell(`${installGateway}kubectl rollout status deployment/kafka-gateway`);

    for (const release of ['kafka', 'kafka-http']) {
      const ca = (await readData(plane, 'secrets', `${release}-ca`))!['tls.crt']!;
      writeFileSync(join(kubelet.volumeOf('kafka-0', 'tmp'), 'ca.crt'), ca);
      const request = `--cacert /tmp/ca.crt --retry 20 --retry-delay 1 https://${release}-gateway.${domain}:8080/v1/topics`;
      expect(await curl(`-u "admin:$(cat admin-password)" ${request}`)).toContain('payments');
      expect(await curl(`-o /dev/null -w '%{http_code}' ${request}`)).toBe('401');
    }
    await shell('helm uninstall kafka-http');
  });

  test('while a broker is replaced, the other brokers stay ready, cannot be evicted, and delay their own shutdown', async () => {
    kubelet.held.add('kafka-1');
    await shell(replace);
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'kafka-2' } };
    await eventually(async () => (await shell('kubectl get pdb kafka -o jsonpath={.status.currentHealthy}')) === '2');
    await expect(plane.send('POST', `/api/v1/namespaces/${namespace}/pods/kafka-2/eviction`, eviction)).rejects.toThrow(
      'disruption budget',
    );
    const [uid] = await uidsOf('kafka-2');

    await shell('kubectl delete pod kafka-2 --wait=false');

    await eventually(() => kubelet.stopping.has('kafka-2'));
    expect(await curl(`https://kafka-2.kafka-headless.${domain}:9092/readyz/safe-to-stop?wait=1s`)).toContain('min.insync.replicas');
    expect(await curl(`-o /dev/null -w '%{http_code}' https://localhost:9092/readyz/caught-up`)).toBe('200');
    expect(kubelet.stopping).toContain('kafka-2');
    kubelet.held.clear();
    await eventually(async () => (await uidsOf('kafka-2'))[0] !== uid && (await isReady('kafka-1')) && (await isReady('kafka-2')));
    expectEnoughReplicas();
  });

  test("scaling up restarts no broker, moves replicas to the new broker, and adds the broker's name to the certificate", async () => {
    const uids = await uidsOf(...brokers);

    await shell(grow);

    await kubelet.refreshVolumes('kafka-0');
    await eventually(async () => (await brokersOf())[3]!.replicas > 0);
    await curl('--retry 20 --retry-delay 1 --retry-all-errors --connect-to ::localhost: https://kafka-3.example.org:9094/healthz');
    expect(await uidsOf(...brokers)).toEqual(uids);
  });

  test.each([scale('kafka', 3), 'helm rollback kafka 2'])('%s is refused, because broker 3 is not retired', async (command) => {
    const { code, stdout, stderr } = await attempt(command);

    expect(code).toBe(1);
    expect(stdout + stderr).toContain('replicas=3 would remove brokers that are not retired: 3');
    expect(await shell('kubectl get statefulset kafka -o jsonpath={.spec.replicas}')).toBe('4');
  });

  test('after a refused rollback leaves the Helm release pending, a rollback to the deployed revision clears that state', async () => {
    const readHistory = async (): Promise<{ revision: number; status: string }[]> => JSON.parse(await shell('helm history kafka -o json'));
    const deployed = (await readHistory()).find(({ status }) => status === 'deployed')!;

    await shell(`helm rollback kafka ${deployed.revision}`);

    expect((await readHistory()).at(-1)).toMatchObject({ status: 'deployed' });
  });

  test('shrinking removes a retired broker and its volume, and restarts no other', async () => {
    const uids = await uidsOf(...brokers);

    expect(await shell(shrink)).toContain('delete pvc data-kafka-3');

    expect(await uidsOf(...brokers, 'kafka-3')).toEqual([...uids, undefined]);
    expect(await brokersOf()).toMatchObject([{ id: 0 }, { id: 1 }, { id: 2 }]);
  });

  test('no partition was ever below min.insync.replicas, and no record is lost or duplicated', async () => {
    clearInterval(load);
    producer.endInput();

    expect(await producer.ended, producer.errors).toBe(0);
    expect((await cli('consume orders --exit')).trim().split('\n').sort()).toEqual(sent.toSorted());
    console.log(`${sent.length} records, ${expectEnoughReplicas()} changes of an ISR`);
  });

  /** @returns the number of ISR changes so far */
  function expectEnoughReplicas(): number {
    const history = readIsrHistory(join(kubelet.volumeOf('kafka-0', 'data'), 'broker'));
    expect(history.filter(({ isr }) => isr.length < 2)).toEqual([]);
    // Each restart takes a broker out of all 12 partitions.
    expect(history.filter(({ isr }) => isr.length === 2).length).toBeGreaterThanOrEqual(3 * 12);
    return history.length;
  }
});

describe('a release with one broker that is down', { timeout: timeoutMs }, () => {
  test('the release can scale up, and the new pods wait for the stopped broker instead of forming a second cluster', async () => {
    await shell('helm install small deploy/kubernetes --set replicas=1,insecure=true; kubectl rollout status statefulset/small-kafka');
    await cli('topic create kept', 'small-kafka-0');
    kubelet.held.add('small-kafka-0');
    await shell('kubectl delete pod small-kafka-0');

    await shell(scale('small', 3));

    const get = (id: number, path: string) => attempt(`kubectl exec small-kafka-${id} -- curl -s 'localhost:9092${path}'`);
    for (const id of [1, 2]) await eventually(async () => (await get(id, '/healthz')).code === 0);
    // Two brokers of three would form a cluster within 0.5 s.
    expect((await get(1, '/readyz/caught-up?wait=3s')).stdout).toContain('not formed yet: it needs 3 of the 3 brokers');
  });

  test('the release cannot scale down, because no running broker can confirm that a broker was retired', async () => {
    const { code, stdout, stderr } = await attempt(scale('small', 1));

    expect(code).toBe(1);
    expect(stdout + stderr).toContain('Cannot check that the brokers to remove are retired');
  });

  test('the release has three voters and its old data when the stopped broker returns', async () => {
    kubelet.held.clear();

    await shell('kubectl rollout status statefulset/small-kafka');

    expect(await cli('topic list --names', 'small-kafka-2')).toBe('kept\n');
    await eventually(async () => (await cli('quorum describe', 'small-kafka-2')).includes('3 voters'));
  });
});
