/** Every action of the console that changes something. actions.test.ts runs each of them. */
import type { Locator, Page } from 'playwright-core';
import { expect } from 'vitest';
import type { KafkaHttp } from '#http/client/index.ts';
import type { BrokersInProcess } from '../../support/brokers-in-process.ts';
import { openTransaction, writeUnverified } from '../../support/transactions.ts';

export interface Scene {
  readonly brokers: BrokersInProcess;
  /** The client of a colleague. */
  readonly api: KafkaHttp;
  readonly page: Page;
  readonly dialog: Locator;
  /** A name for the topic, group, subject or user of this run. */
  readonly name: string;
}

export interface Action {
  readonly action: string;
  /** The ids of the routes that the action calls, in order. */
  readonly routes: readonly string[];
  /** A last request, whose failure does not matter. */
  readonly tidiesWith?: string;
  /** Creates the target, and fills in the form. @returns the button that makes the change */
  open(scene: Scene): Promise<Locator>;
  read(scene: Scene): Promise<unknown>;
  /** The result of `read` after the action has acted once. */
  readonly done: unknown;
  /** The message of the page after a success. Undefined if it shows another page instead. */
  readonly message?: RegExp;
  /** Changes the target while the dialog is open. */
  meddle(scene: Scene): Promise<unknown>;
  /** The refusal after `meddle`; or the result of `read`, if that change does not matter. */
  readonly afterwards: RegExp | { readonly done: unknown };
  /** What the user does and sees after a lost response, if the dialog does not need a second press of its button. */
  recover?(scene: Scene): Promise<unknown>;
  cleanUp?(scene: Scene): Promise<unknown>;
}

/** Its one partition is too large for a throttled move, so that goals stay unfinished. */
export const heavyTopic = 'heavy';
const throttledRate = 1_024;

const button = (scope: Page | Locator, name: string | RegExp) => scope.getByRole('button', { name, exact: true });
const orGone = <T>(read: Promise<T>) => read.catch((error) => (error.status === 404 ? 'gone' : Promise.reject(error)));

/** Opens a page, and presses a button on it. */
export async function visit({ brokers, page }: Scene, path: string, opener?: string | RegExp): Promise<void> {
  await page.goto(brokers.url(0, `/console${path}`));
  if (opener !== undefined) await button(page, opener).first().click();
}

async function fill({ dialog }: Scene, fields: Readonly<Record<string, string>>, action: string): Promise<Locator> {
  for (const [label, value] of Object.entries(fields)) await dialog.getByLabel(label, { exact: true }).fill(value);
  return button(dialog, action);
}

export async function createTopic({ api, name }: Scene, records = 2): Promise<void> {
  await api.createTopic({ name, partitions: 1, replicationFactor: 1 });
  if (records > 0) await api.writeRecords({ topic: name, records: Array.from({ length: records }, () => ({ value: 'old' })) });
}
const deleteTopic = ({ api, name }: Scene) => api.deleteTopic({ topic: name });
const recreateTopic = (scene: Scene) => deleteTopic(scene).then(() => createTopic(scene));
const write = ({ api, name }: Scene) => api.writeRecords({ topic: name, records: { value: 'new' } });
const writeDeadLetter = ({ api, name }: Scene) =>
  api.writeRecords({ topic: `${name}-dlt`, records: { value: 'failed', headers: { '__connect.errors.topic': name } } });
const records = ({ api, name }: Scene) => orGone(api.getTopic({ topic: name, totals: true }).then((topic) => topic.records));
const partitions = ({ api, name }: Scene) => orGone(api.getTopic({ topic: name }).then((topic) => topic.partitions));
const typeName = (scene: Scene, action: string) => fill(scene, { 'Type the name of the topic to confirm': scene.name }, action);
const recreated = /deleted and created again/;

const commit = ({ api, name }: Scene, offset: number) =>
  api.commitGroupOffsets({ group: name, offsets: [{ topic: name, partition: 0, offset }] });
const offsets = async ({ api, name }: Scene) => (await api.getGroupOffsets({ group: name })).offsets.map(({ offset }) => offset);

async function registry({ brokers }: Scene, method: string, path: string, body?: object): Promise<unknown> {
  const content = body && { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } };
  const response = await fetch(brokers.url(0, path), { method, ...content });
  expect(response.ok || (method === 'GET' && response.status === 404), `${method} ${path}`).toBe(true);
  return response.ok ? response.json() : 'gone';
}
const schemaWith = (field: string) => JSON.stringify({ type: 'record', name: 'Order', fields: [{ name: field, type: 'int', default: 0 }] });
export async function register(scene: Scene, ...fields: string[]): Promise<void> {
  for (const field of fields) await registry(scene, 'POST', `/subjects/${scene.name}-value/versions`, { schema: schemaWith(field) });
}
const versions = (scene: Scene) => registry(scene, 'GET', `/subjects/${scene.name}-value/versions?deleted=true`);
const activeVersions = (scene: Scene) => registry(scene, 'GET', `/subjects/${scene.name}-value/versions`);
const configPath = ({ name }: Scene) => `/config/${name}-value`;

const heavyBroker = async ({ api }: Scene) => (await api.listPartitions({ topic: heavyTopic })).partitions[0]!.leader!;
async function cancelGoals({ api }: Scene): Promise<void> {
  const { retiring, balance, replicationFactors } = await api.getGoals();
  for (const broker of retiring) await api.cancelRetirement({ broker });
  if (balance) await api.cancelBalance();
  for (const { topic } of replicationFactors) await api.cancelReplicationFactorChange({ topic });
}
const goals = async ({ api }: Scene) => {
  const { retiring, balance, replicationFactors } = await api.getGoals();
  return retiring.length + Number(balance) + replicationFactors.length;
};
const growHeavyTopic = ({ api }: Scene) => api.changeReplicationFactor({ topic: heavyTopic, replicationFactor: 2, throttledRate });
const delay = async ({ api }: Scene) => (await api.listFaults()).brokers[1]!.delayMs;
const setDelay = ({ api }: Scene, delayMs: number) => api.injectFaults({ broker: 2, delayMs });

const quotas = async ({ api, name }: Scene) =>
  (await api.listQuotas({ user: name })).quotas.map((each) => each.quotas['producer_byte_rate']);
const setQuota = ({ api, name }: Scene, rate: number) =>
  api.updateQuotas({ clients: { user: name }, quotas: { producer_byte_rate: rate } });
/** The console uses 4,096 iterations, so the number tells whose password a user has. */
const setUser = ({ api, name }: Scene) => api.setUser({ user: name, password: 'of the colleague', iterations: 5_000 });
const iterations = async ({ api, name }: Scene) =>
  (await api.listUsers()).users.find(({ user }) => user === name)?.credentials[0]?.iterations ?? 'gone';
const acls = async ({ api, name }: Scene) =>
  (await api.listAcls({ user: name })).acls.filter(({ operation }) => operation === 'write').length;
const createAcl = ({ api, name }: Scene) =>
  api.createAcls({
    acls: [
      {
        principal: `User:${name}`,
        resourceType: 'topic',
        resourceName: name,
        patternType: 'literal',
        operation: 'write',
        permission: 'allow',
        host: '*',
      },
    ],
  });

interface SettingOwner {
  readonly path: string;
  get(): Promise<{ config: { name: string; value: string | null; source: string | null }[] }>;
  set(config: Record<string, string | null>): Promise<unknown>;
}

function changeSetting(
  route: string,
  setting: string,
  ownerOf: (scene: Scene) => SettingOwner,
  create?: (scene: Scene) => Promise<unknown>,
): Action {
  return {
    action: `Change a setting (${route})`,
    routes: [route],
    async open(scene) {
      await create?.(scene);
      await visit(scene, ownerOf(scene).path, `Change ${setting}`);
      return fill(scene, { Value: '50001' }, 'Save');
    },
    read: async (scene) => (await ownerOf(scene).get()).config.find(({ name }) => name === setting)?.value,
    done: '50001',
    message: /Changed/,
    meddle: (scene) => ownerOf(scene).set({ [setting]: '50002' }),
    afterwards: /has changed in the meantime.*50002/,
    cleanUp: (scene) => ownerOf(scene).set({ [setting]: null }),
  };
}

/** An action that writes one record to a topic with two. */
function sendRecord(action: string, open: Action['open']): Action {
  return {
    action,
    routes: ['writeRecords'],
    open: (scene) => createTopic(scene).then(() => open(scene)),
    read: records,
    done: 3,
    message: /Wrote/,
    meddle: deleteTopic,
    afterwards: /does not exist. Do you want to create it/,
  };
}

function changeGroup(action: string, route: string, opener: (name: string) => string, done: number[], message: RegExp): Action {
  return {
    action,
    routes: [route],
    async open(scene) {
      await createTopic(scene);
      await commit(scene, 1);
      await visit(scene, `/groups/${scene.name}`, opener(scene.name));
      return button(scene.dialog, action);
    },
    read: offsets,
    done,
    message,
    meddle: (scene) => commit(scene, 2),
    afterwards: /has other offsets by now/,
  };
}

function changeLevel(action: string, route: string, level: string, done: unknown): Action {
  const isGlobal = route === 'updateGlobalConfig';
  const pathOf = (scene: Scene) => (isGlobal ? '/config' : configPath(scene));
  return {
    action,
    routes: [route],
    async open(scene) {
      await register(scene, 'a');
      await registry(scene, 'PUT', pathOf(scene), { compatibility: 'BACKWARD' });
      await visit(scene, isGlobal ? '/schemas' : `/schemas/${scene.name}-value`, 'Change compatibility');
      await scene.dialog.getByLabel('Level').selectOption(level);
      return button(scene.dialog, 'Save');
    },
    read: async (scene) => ((await registry(scene, 'GET', pathOf(scene))) as { compatibilityLevel?: string }).compatibilityLevel,
    done,
    message: /Changed the compatibility/,
    meddle: (scene) => registry(scene, 'PUT', pathOf(scene), { compatibility: 'FORWARD' }),
    afterwards: /has changed in the meantime.*FORWARD/,
  };
}

function cancelGoal(route: string, start: (scene: Scene) => Promise<unknown>, label: RegExp, left = 0): Action {
  return {
    action: `Cancel a goal (${route})`,
    routes: [route],
    async open(scene) {
      await start(scene);
      await visit(scene, '/cluster');
      return button(scene.page, label);
    },
    read: goals,
    done: left,
    message: /Completed moves stay/,
    async meddle(scene) {
      // Keep the button on the page, as it stays there between two polls.
      const json = await scene.api.getGoals();
      await scene.page.route('**/v1/goals', (request) => request.fulfill({ json }));
      await cancelGoals(scene);
    },
    afterwards: /was reached or canceled in the meantime/,
    cleanUp: cancelGoals,
  };
}

const transactions = new Map<string, Awaited<ReturnType<typeof openTransaction>>>();
let nextProducerId = 4_242n;

export const actions: readonly Action[] = [
  {
    action: 'Create topic',
    routes: ['createTopic'],
    async open(scene) {
      await visit(scene, '/topics', 'Create topic');
      const checked = scene.page.waitForResponse((response) => response.request().postData()?.includes(scene.name) === true);
      await scene.dialog.getByLabel('Partitions', { exact: true }).fill('2');
      return fill(scene, { Name: scene.name }, 'Create topic').finally(() => checked);
    },
    read: partitions,
    done: 2,
    meddle: createTopic,
    afterwards: /already exists/,
  },
  {
    action: 'Add partitions',
    routes: ['updateTopic'],
    async open(scene) {
      await createTopic(scene);
      await visit(scene, `/topics/${scene.name}`, 'Add partitions');
      return fill(scene, { 'New number of partitions': '3' }, 'Add partitions');
    },
    read: partitions,
    done: 3,
    message: /now has 3 partitions/,
    meddle: ({ api, name }) => api.updateTopic({ topic: name, partitions: 2 }),
    afterwards: /has changed in the meantime \(partitions/,
  },
  ...[
    { action: 'Empty a topic that is replaced', meddle: recreateTopic, afterwards: recreated },
    { action: 'Empty a busy topic', meddle: write, afterwards: { done: 1 } },
  ].map((row) => ({
    ...row,
    routes: ['deleteRecords'],
    async open(scene: Scene) {
      await createTopic(scene);
      await visit(scene, `/topics/${scene.name}`, 'Empty');
      return typeName(scene, 'Delete records');
    },
    read: records,
    done: 0,
    message: /Deleted the records/,
  })),
  ...[
    { action: 'Delete a topic that is replaced', count: 2, meddle: recreateTopic, afterwards: recreated },
    { action: 'Delete a busy topic', count: 2, meddle: write, afterwards: { done: 'gone' } },
    { action: 'Delete an empty topic', count: 0, meddle: write, afterwards: /has changed in the meantime \(empty/ },
  ].map(({ count, ...row }) => ({
    ...row,
    routes: ['deleteTopic'],
    async open(scene: Scene) {
      await createTopic(scene, count);
      await visit(scene, `/topics/${scene.name}`, 'Delete');
      return count === 0 ? button(scene.dialog, 'Delete topic') : typeName(scene, 'Delete topic');
    },
    read: records,
    done: 'gone',
    message: /Deleted/,
  })),
  changeSetting(
    'updateTopicConfig',
    'retention.ms',
    ({ api, name: topic }) => ({
      path: `/topics/${topic}/settings`,
      get: () => api.getTopicConfig({ topic }),
      set: (config) => api.updateTopicConfig({ topic, config }),
    }),
    (scene) => createTopic(scene, 0),
  ),
  changeSetting(
    'updateGroupConfig',
    'share.session.timeout.ms',
    ({ api, name: group }) => ({
      path: `/groups/${group}/settings`,
      get: () => api.getGroupConfig({ group }),
      set: (config) => api.updateGroupConfig({ group, config }),
    }),
    (scene) => createTopic(scene).then(() => scene.api.claimRecords({ group: scene.name, topic: [scene.name], wait: '0s' })),
  ),
  changeSetting('updateBrokerConfig', 'log.cleaner.delete.retention.ms', ({ api }) => ({
    path: '/cluster/settings?broker=1',
    get: () => api.getBrokerConfig({ broker: '1' }),
    set: (config) => api.updateBrokerConfig({ broker: '1', config }),
  })),
  changeSetting('updateClusterConfig', 'log.cleaner.delete.retention.ms', ({ api }) => ({
    path: '/cluster/settings',
    get: () => api.getClusterConfig(),
    set: (config) => api.updateClusterConfig({ config }),
  })),
  sendRecord('Send record', (scene) =>
    visit(scene, `/topics/${scene.name}`, 'Send record').then(() => fill(scene, { Value: '1' }, 'Send')),
  ),
  sendRecord('Send a record with a schema', async (scene) => {
    await register(scene, 'a');
    await visit(scene, `/schemas/${scene.name}-value`, 'Send record');
    return button(scene.dialog, 'Send');
  }),
  sendRecord('Import records', async (scene) => {
    await visit(scene, `/topics/${scene.name}`, 'Send record');
    await scene.dialog.getByLabel('Input').selectOption('several');
    return fill(scene, { 'Or paste records': '{"value":1}' }, 'Send');
  }),
  sendRecord('Resend', (scene) => visit(scene, `/topics/${scene.name}/records/0/0`, 'Resend').then(() => button(scene.dialog, 'Resend'))),
  sendRecord('Edit and resend', (scene) =>
    visit(scene, `/topics/${scene.name}/records/0/0`, 'Edit and resend').then(() => fill(scene, { Value: 'edited' }, 'Send')),
  ),
  {
    action: 'Clone with records',
    routes: ['createTopic', 'copyRecords'],
    tidiesWith: 'deleteGroup',
    async open(scene) {
      await createTopic(scene);
      await visit(scene, `/topics/${scene.name}`, 'Clone');
      await scene.dialog.getByLabel(/^Copy /).check();
      return button(scene.dialog, /^(Create topic|Continue)$/);
    },
    read: ({ api, name }) => orGone(api.readRecordsPage({ topic: `${name}-copy` }).then((page) => page.records.length)),
    done: 2,
    message: /Created/,
    meddle: recreateTopic,
    afterwards: recreated,
  },
  {
    action: 'Resend dead letters',
    routes: ['resendDeadLetters'],
    async open(scene) {
      const { dialog, name } = scene;
      await createTopic(scene, 0);
      await writeDeadLetter(scene);
      await visit(scene, `/topics/${name}-dlt`, 'Resend dead letters');
      await dialog.getByLabel('Trust the headers').check();
      return button(dialog, 'Resend');
    },
    read: ({ api, name }) => api.readRecordsPage({ topic: name }).then((page) => page.records.length),
    done: 1,
    message: /Resent/,
    async recover({ dialog }) {
      await button(dialog, 'Try again').click();
      await dialog.getByText('Already resent: 1 dead letter.').waitFor();
      expect(await button(dialog, 'Resend').isDisabled()).toBe(true);
    },
    // The colleague resends the dead letter first, and another one arrives.
    meddle: (scene) =>
      scene.api.resendDeadLetters({ topic: `${scene.name}-dlt`, allowedTopics: [scene.name] }).then(() => writeDeadLetter(scene)),
    afterwards: { done: 1 },
  },
  changeGroup('Reset offsets', 'resetGroupOffsets', () => 'Reset offsets', [0], /Reset 1 offset/),
  changeGroup('Delete offsets', 'deleteGroupOffsets', (name) => `Delete offsets of ${name}`, [], /Deleted the offsets/),
  changeGroup('Delete group', 'deleteGroup', () => 'Delete group', [], /Deleted group/),
  {
    action: 'New subject',
    routes: ['registerSchema'],
    open: (scene) =>
      visit(scene, '/schemas', 'New subject').then(() =>
        fill(scene, { Subject: `${scene.name}-value`, Schema: schemaWith('b') }, 'Register'),
      ),
    read: versions,
    done: [1],
    message: /Registered/,
    meddle: (scene) => register(scene, 'a'),
    afterwards: /already exists/,
  },
  {
    action: 'New version',
    routes: ['registerSchema'],
    async open(scene) {
      await register(scene, 'a');
      await visit(scene, `/schemas/${scene.name}-value`, 'New version');
      return fill(scene, { Schema: schemaWith('b') }, 'Register');
    },
    read: versions,
    done: [1, 2],
    message: /Registered/,
    meddle: (scene) => register(scene, 'c'),
    afterwards: /has changed in the meantime \(version/,
  },
  {
    action: 'Delete a version permanently',
    routes: ['deleteVersion', 'deleteVersion'],
    async open(scene) {
      await register(scene, 'a', 'b', 'c');
      await visit(scene, `/schemas/${scene.name}-value`, 'Delete');
      await scene.dialog.getByLabel('Delete permanently').check();
      return fill(scene, { 'Type the name of the subject to confirm': `${scene.name}-value` }, 'Delete permanently');
    },
    read: versions,
    done: [1, 2],
    message: /Deleted version 3 .* permanently/,
    async meddle(scene) {
      await registry(scene, 'DELETE', `/subjects/${scene.name}-value/versions/3`);
      await scene.page.getByRole('option', { name: '2 (latest)', includeHidden: true }).waitFor({ state: 'attached' });
    },
    afterwards: { done: [1, 2] },
  },
  {
    action: 'Delete a subject',
    routes: ['deleteSubject'],
    async open(scene) {
      await register(scene, 'a');
      await visit(scene, `/schemas/${scene.name}-value`, 'Delete');
      return button(scene.dialog, 'Delete subject');
    },
    read: activeVersions,
    done: 'gone',
    message: /Deleted/,
    meddle: (scene) => register(scene, 'b'),
    afterwards: /has changed in the meantime \(version/,
  },
  changeLevel('Change the compatibility of a subject', 'updateSubjectConfig', 'FULL', 'FULL'),
  changeLevel('Reset the compatibility of a subject', 'deleteSubjectConfig', '', undefined),
  changeLevel('Change the default compatibility', 'updateGlobalConfig', 'FULL', 'FULL'),
  {
    action: 'Abort a transaction',
    routes: ['abortTransaction'],
    async open(scene) {
      await createTopic(scene);
      transactions.set(scene.name, await openTransaction(scene.brokers, scene.name, scene.name));
      await visit(scene, `/transactions/${scene.name}`, 'Abort');
      return button(scene.dialog, 'Abort transaction');
    },
    read: async ({ api, name }) => (await api.getTransaction({ transactionalId: name })).state,
    done: 'Empty',
    message: /Aborted|has ended. The response/,
    async meddle({ brokers, name }) {
      await transactions.get(name)!.commit();
      await openTransaction(brokers, name, name);
    },
    afterwards: /transaction has ended/,
  },
  {
    action: 'Abort a hanging transaction',
    routes: ['abortHangingTransaction'],
    async open(scene) {
      await createTopic(scene);
      await writeUnverified(scene.brokers, scene.name, { producerId: nextProducerId++, producerEpoch: 0 });
      await visit(scene, '/transactions', `Abort the transaction at offset 2 of ${scene.name}-0`);
      return button(scene.dialog, 'Abort transaction');
    },
    read: async ({ api, name }) => (await api.findHangingTransactions({ topic: name })).hanging.length,
    done: 0,
    message: /Aborted/,
    async meddle({ api, brokers, name }) {
      await api.abortHangingTransaction({ topic: name, partition: 0, startOffset: 2 });
      await writeUnverified(brokers, name, { producerId: nextProducerId++, producerEpoch: 0 });
    },
    afterwards: /No open transaction starts/,
  },
  {
    action: 'Add user',
    routes: ['setUser'],
    open: (scene) =>
      visit(scene, '/access/users', 'Add user').then(() => fill(scene, { User: scene.name, Password: 'secret' }, 'Add user')),
    read: iterations,
    done: 4_096,
    message: /Added user/,
    meddle: setUser,
    afterwards: /already exists/,
  },
  ...[
    {
      action: 'Change password',
      routes: ['setUser'],
      opener: 'New password for',
      fields: { Password: 'secret' },
      done: 4_096,
      message: /Changed the password/,
    },
    { action: 'Delete user', routes: ['deleteUser'], opener: 'Delete', fields: {}, done: 'gone', message: /Deleted user/ },
  ].map(({ opener, fields, ...row }) => ({
    ...row,
    async open(scene: Scene) {
      await setUser(scene);
      await visit(scene, '/access/users', `${opener} ${scene.name}`);
      return fill(scene, fields as Record<string, string>, row.action);
    },
    read: iterations,
    meddle: ({ api, name }: Scene) => api.deleteUser({ user: name }),
    afterwards: /no longer exists|does not exist/,
  })),
  {
    action: 'Create ACL',
    routes: ['createAcls'],
    async open(scene) {
      await visit(scene, '/access/acls', 'Create ACL');
      await scene.dialog.getByLabel('Purpose').selectOption('producer');
      return fill(scene, { User: scene.name, Topic: scene.name }, 'Create');
    },
    read: acls,
    done: 1,
    message: /Created/,
    meddle: createAcl,
    afterwards: { done: 1 },
  },
  {
    action: 'Delete ACL',
    routes: ['deleteAcls'],
    async open(scene) {
      await createAcl(scene);
      await visit(scene, `/access/acls?by=user&name=${scene.name}`, /^Delete: /);
      return button(scene.dialog, 'Delete ACL');
    },
    read: acls,
    done: 0,
    message: /Deleted the ACL/,
    meddle: ({ api, name }) => api.deleteAcls({ user: name }),
    afterwards: /no longer exists/,
  },
  ...[
    { action: 'Set quota', opener: 'Set quota', done: [2_000], afterwards: /already exists/ },
    { action: 'Change quota', opener: 'Change', done: [2_000], afterwards: /has changed in the meantime/ },
    { action: 'Delete quotas', opener: 'Delete', done: [], afterwards: /has changed in the meantime/ },
  ].map(({ opener, ...row }) => ({
    ...row,
    routes: ['updateQuotas'],
    async open(scene: Scene) {
      const isNew = opener === 'Set quota';
      if (!isNew) await setQuota(scene, 1_000);
      await visit(scene, '/access/quotas', isNew ? opener : new RegExp(`^${opener}: .*${scene.name}$`));
      if (opener === 'Delete') return button(scene.dialog, row.action);
      await scene.dialog.getByLabel(/^(Write|Produce)/).fill('2000');
      return fill(scene, isNew ? { User: scene.name } : {}, 'Set quota');
    },
    read: quotas,
    message: /(Changed|Deleted) quotas/,
    meddle: (scene: Scene) => setQuota(scene, 3_000),
  })),
  {
    action: 'Inject failure',
    routes: ['injectFaults'],
    async open(scene) {
      await visit(scene, '/cluster', 'Inject failure into broker 2');
      await scene.dialog.getByLabel('Slow down').check();
      return button(scene.dialog, 'Slow down');
    },
    read: delay,
    done: 200,
    message: /is slowed down/,
    meddle: (scene) => setDelay(scene, 5),
    afterwards: { done: 200 },
    cleanUp: (scene) => setDelay(scene, 0),
  },
  {
    action: 'Recover',
    routes: ['injectFaults'],
    open: (scene) => setDelay(scene, 5).then(() => visit(scene, '/cluster').then(() => button(scene.page, 'Recover broker 2'))),
    read: delay,
    done: 0,
    message: /is recovering/,
    meddle: (scene) => setDelay(scene, 7),
    afterwards: { done: 0 },
  },
  {
    action: 'Change the replication factor',
    routes: ['changeReplicationFactor'],
    async open(scene) {
      await createTopic(scene, 0);
      await visit(scene, `/topics/${scene.name}/settings`, 'Change the replication factor');
      return fill(scene, { 'Replication factor': '2' }, 'Change');
    },
    read: async ({ api, name }) => (await api.getTopic({ topic: name })).replicationFactor,
    done: 2,
    meddle: recreateTopic,
    afterwards: recreated,
    cleanUp: cancelGoals,
  },
  {
    action: 'Balance',
    routes: ['balanceCluster'],
    open: (scene) =>
      growHeavyTopic(scene).then(() => visit(scene, '/cluster', 'Balance cluster').then(() => button(scene.dialog, 'Balance'))),
    read: goals,
    done: 2,
    meddle: ({ api }) => api.balanceCluster({}),
    afterwards: { done: 2 },
    cleanUp: cancelGoals,
  },
  {
    action: 'Retire',
    routes: ['retireBroker'],
    async open(scene) {
      await visit(scene, '/cluster', `Retire broker ${await heavyBroker(scene)}`);
      return fill(scene, { 'Throttle in MiB/s per broker': '0.001' }, 'Retire');
    },
    read: goals,
    done: 1,
    meddle: ({ api, brokers, name }) => api.createTopic({ name, replicationFactor: brokers.brokers.length }),
    afterwards: /plan has changed in the meantime/,
    cleanUp: (scene) => cancelGoals(scene).then(() => orGone(deleteTopic(scene))),
  },
  cancelGoal('cancelReplicationFactorChange', growHeavyTopic, /^Cancel the change/),
  cancelGoal('cancelBalance', (scene) => growHeavyTopic(scene).then(() => scene.api.balanceCluster({})), /^Cancel the balancing/, 1),
  cancelGoal(
    'cancelRetirement',
    async (scene) => scene.api.retireBroker({ broker: await heavyBroker(scene), throttledRate }),
    /^Cancel the retirement/,
  ),
];
