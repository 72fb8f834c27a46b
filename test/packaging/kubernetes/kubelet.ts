import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { get as getHttp } from 'node:http';
import { createServer, get as getHttps, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { quoteForShell } from '#util';
import { run } from '../../support/processes.ts';
import { type ControlPlane, namespace } from './control-plane.ts';
import type { EndpointSlice, List, Metadata, Pod, Probe } from './objects.ts';
import { expand, prepareVolume, readVariables } from './pod-inputs.ts';
import { nodeAddress, type RunningContainer, type Runtime } from './runtime.ts';

const zones = ['a', 'b', 'c'];
/** Also the interval of probes that have not succeeded yet. A rolling update then continues as early as it can. */
const intervalMs = 200;

/** A pod that the kubelet knows. */
interface Worker {
  /** The latest state in the API server. */
  pod: Pod;
  container?: RunningContainer;
  volumes?: ReadonlyMap<string, string>;
  isOver?: boolean;
}

/**
 * Stands in for the scheduler, the kubelets of three nodes, and DNS. It runs the command, the probes and the preStop hook of each pod, and
 * reports the status to the API server. The real controllers decide everything else.
 */
export class Kubelet {
  /** Aborts at the first crash, failed liveness probe or failed preStop hook. */
  readonly failure = new AbortController();
  /** Names of pods that must not start yet, as if their node were down. */
  readonly held = new Set<string>();
  /** Names of pods whose preStop hook is running. */
  readonly stopping = new Set<string>();
  /** A folder with a script for each pod, which runs its arguments in the container. */
  readonly execFolder: string;
  readonly #plane: ControlPlane;
  readonly #runtime: Runtime;
  readonly #folder: string;
  readonly #workers = new Map<string, Worker>();
  #logServer: Server | undefined;
  #isStopped = false;

  constructor(plane: ControlPlane, runtime: Runtime, folder: string) {
    this.#plane = plane;
    this.#runtime = runtime;
    this.#folder = folder;
    this.execFolder = join(folder, 'exec');
  }

  async start(): Promise<void> {
    mkdirSync(this.execFolder, { recursive: true });
    const [cert, key] = ['crt', 'key'].map((suffix) => readFileSync(join(this.#plane.certificates, `apiserver.${suffix}`)));
    // The path is /containerLogs/NAMESPACE/POD/CONTAINER.
    this.#logServer = createServer({ cert, key }, ({ url }, response) => response.end(logOf(this.#latest(url!.split('/')[3]!))));
    await once(this.#logServer.listen(0, nodeAddress), 'listening');
    const status = {
      addresses: [{ type: 'InternalIP', address: nodeAddress }],
      daemonEndpoints: { kubeletEndpoint: { Port: (this.#logServer.address() as AddressInfo).port } },
    };
    for (const zone of zones) {
      const metadata = { name: `node-${zone}`, labels: { 'topology.kubernetes.io/zone': zone } };
      await this.#plane.send('POST', '/api/v1/nodes', { metadata, status });
    }
    this.#inBackground(async () => {
      for (; !this.#isStopped; await sleep(intervalMs)) await Promise.all([this.#syncPods(), this.#syncNames()]);
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#logServer?.close().closeAllConnections();
  }

  /** The end of the log of each container so far. */
  get logs(): string {
    return Array.from(this.#workers.values(), (worker) => `--- ${worker.pod.metadata.name}\n${logOf(worker).slice(-3_000)}`).join('\n');
  }

  /** The directory of a pod's volume on this machine. */
  volumeOf(pod: string, volume: string): string {
    return this.#latest(pod)!.volumes!.get(volume)!;
  }

  /** Copies changed Secrets and ConfigMaps into a running pod. A real kubelet does that about once a minute. */
  async refreshVolumes(name: string): Promise<void> {
    await this.#prepareVolumes(this.#latest(name)!.pod);
  }

  /** Starts a program in a new container that has the variables and volumes of a pod. It keeps running when the pod is deleted. */
  async runBeside(name: string, args: readonly string[]): Promise<RunningContainer> {
    const { pod, volumes } = this.#latest(name)!;
    return this.#runtime.run({ pod, args, variables: await readVariables(this.#plane, pod), volumes: volumes! });
  }

  #latest(name: string): Worker | undefined {
    return [...this.#workers.values()].findLast(({ pod }) => pod.metadata.name === name);
  }

  #inBackground(work: () => Promise<void>): void {
    work().catch((error: unknown) => this.#isStopped || this.failure.abort(error));
  }

  async #syncPods(): Promise<void> {
    for (const pod of (await this.#plane.get<List<Pod>>('pods'))!.items) {
      const { name, uid, labels } = pod.metadata;
      const known = this.#workers.get(uid);
      if (known !== undefined) known.pod = pod;
      else if (pod.spec.nodeName !== undefined) {
        const worker = { pod };
        this.#workers.set(uid, worker);
        this.#inBackground(() => this.#runPod(worker));
      } else if (!this.held.has(name)) {
        const target = { kind: 'Node', name: `node-${zones[Number(labels?.['apps.kubernetes.io/pod-index'] ?? 0) % zones.length]}` };
        await this.#plane.send('POST', `${pathOf(pod)}/binding`, { metadata: { name }, target });
      }
    }
  }

  /** Resolves the cluster name and the ExternalDNS name of each Service to its ready endpoints. */
  async #syncNames(): Promise<void> {
    const slices = await this.#plane.send<List<EndpointSlice>>('GET', `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`);
    const services = await this.#plane.get<List<{ metadata: Metadata }>>('services');
    const lines = services!.items.flatMap(({ metadata: { name, annotations } }) => {
      const own = slices!.items.filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === name);
      const ready = own.flatMap(({ endpoints }) => endpoints ?? []).filter(({ conditions }) => conditions.ready);
      const host = `${name}.${namespace}.svc.cluster.local`;
      return ready.flatMap(({ addresses: [address], hostname }) =>
        [host, hostname && `${hostname}.${host}`, annotations?.['external-dns.alpha.kubernetes.io/hostname']]
          .filter(Boolean)
          .map((each) => `${address} ${each}`),
      );
    });
    this.#runtime.setHosts(lines);
  }

  async #prepareVolumes(pod: Pod): Promise<Map<string, string>> {
    const volumes = new Map<string, string>();
    for (const volume of pod.spec.volumes) volumes.set(volume.name, await prepareVolume(this.#plane, pod, volume, this.#folder));
    return volumes;
  }

  async #runPod(worker: Worker): Promise<void> {
    const { pod } = worker;
    const { name, uid } = pod.metadata;
    const variables = await readVariables(this.#plane, pod);
    const volumes = (worker.volumes = await this.#prepareVolumes(pod));
    const args = pod.spec.containers[0].args.map((word) => expand(word, variables));
    const { address, program, exec } = (worker.container = this.#runtime.run({ pod, args, variables, volumes }));
    void program.ended.then(() => (worker.isOver = true));
    writeFileSync(join(this.execFolder, name), `exec ${exec.map((word) => quoteForShell(word)).join(' ')} "$@"\n`);
    await this.#report(pod, { phase: 'Running', podIP: address, podIPs: [{ ip: address }] });
    this.#inBackground(() => this.#runProbes(worker));
    const isDeleted = () => worker.pod.metadata.deletionTimestamp !== undefined;
    while (!worker.isOver && !isDeleted()) await sleep(intervalMs / 4);
    if (!worker.isOver) await this.#terminate(worker);
    const code = await program.ended;
    if (pod.spec.restartPolicy === 'Always' && (code !== 0 || !isDeleted()))
      throw new Error(`${name} ended with ${code}: ${logOf(worker)}`);
    await this.#report(pod, { phase: code === 0 ? 'Succeeded' : 'Failed', conditions: [{ type: 'Ready', status: 'False' }] });
    if (isDeleted()) await this.#plane.send('DELETE', pathOf(pod), { gracePeriodSeconds: 0, preconditions: { uid } });
  }

  async #terminate({ pod, container }: Worker): Promise<void> {
    const { name, deletionGracePeriodSeconds } = pod.metadata;
    const { program, exec } = container!;
    const deadline = setTimeout(() => program.signal('SIGKILL'), deletionGracePeriodSeconds! * 1000).unref();
    const hook = pod.spec.containers[0].lifecycle?.preStop.exec.command;
    if (hook !== undefined) {
      this.stopping.add(name);
      const { code, stdout, stderr } = await run(exec[0], [...exec.slice(1), ...hook], { timeoutMs: deletionGracePeriodSeconds! * 1000 });
      this.stopping.delete(name);
      if (code !== 0) this.failure.abort(`the preStop hook of ${name} failed: ${stderr.slice(-200)} ${stdout.slice(-500)}`);
    }
    program.signal('SIGTERM');
    await program.ended;
    clearTimeout(deadline);
  }

  async #runProbes(worker: Worker): Promise<void> {
    const { pod } = worker;
    const { startupProbe, livenessProbe, readinessProbe } = pod.spec.containers[0];
    const isProbed = () => !worker.isOver && !this.#isStopped;
    const untilSuccess = async (probe: Probe | undefined) => {
      while (probe !== undefined && isProbed() && !(await passes(probe, worker))) await sleep(intervalMs);
    };
    const untilFailure = async (probe: Probe) => {
      for (let failures = 0; failures < probe.failureThreshold && isProbed(); failures = (await passes(probe, worker)) ? 0 : failures + 1)
        await sleep(probe.periodSeconds * 1000, undefined, { ref: false });
    };
    await untilSuccess(startupProbe);
    if (livenessProbe !== undefined)
      void untilFailure(livenessProbe).then(() => isProbed() && this.failure.abort(`the liveness probe of ${pod.metadata.name} failed`));
    for (let isReady = true; readinessProbe !== undefined; isReady = !isReady) {
      await (isReady ? untilSuccess : untilFailure)(readinessProbe);
      if (!isProbed()) return;
      const condition = { type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime: new Date().toISOString() };
      await this.#report(pod, { conditions: [condition] });
    }
  }

  async #report(pod: Pod, status: object): Promise<void> {
    await this.#plane.send('PATCH', `${pathOf(pod)}/status`, { metadata: { uid: pod.metadata.uid }, status });
  }
}

function pathOf({ metadata }: Pod): string {
  return `/api/v1/namespaces/${namespace}/pods/${metadata.name}`;
}

function logOf(worker: Worker | undefined): string {
  const { output = '', errors = '' } = worker?.container?.program ?? {};
  return output + errors.replace(/^.*"event":"login".*\n/gm, '');
}

/** Like a kubelet, it sends no login and does not verify the certificate. */
function passes({ httpGet: { path, port: portName, scheme }, timeoutSeconds }: Probe, { pod, container }: Worker): Promise<boolean> {
  const port = pod.spec.containers[0].ports!.find(({ name }) => name === portName)!.containerPort;
  const options = { host: container!.address, port, path, agent: false, rejectUnauthorized: false };
  return new Promise((resolve) => {
    const get = scheme === 'HTTPS' ? getHttps : getHttp;
    get({ ...options, signal: AbortSignal.timeout(timeoutSeconds * 1000) }, (response) => {
      resolve(response.resume().statusCode! < 400);
    }).on('error', () => resolve(false));
  });
}
