import { alterClientQuotas } from '#protocol/apis/alter-client-quotas.ts';
import { alterUserScramCredentials } from '#protocol/apis/alter-user-scram-credentials.ts';
import { createDelegationToken } from '#protocol/apis/create-delegation-token.ts';
import { describeClientQuotas } from '#protocol/apis/describe-client-quotas.ts';
import { describeDelegationToken } from '#protocol/apis/describe-delegation-token.ts';
import { describeUserScramCredentials } from '#protocol/apis/describe-user-scram-credentials.ts';
import { expireDelegationToken } from '#protocol/apis/expire-delegation-token.ts';
import { renewDelegationToken } from '#protocol/apis/renew-delegation-token.ts';
import { type ComparisonCase, send } from '../case.ts';

interface Upsertion {
  readonly name?: string;
  readonly mechanism?: number;
  readonly iterations?: number;
  readonly salt?: Buffer;
  readonly saltedPassword?: Buffer;
}

const secrets = { salt: Buffer.from('salt'), saltedPassword: Buffer.alloc(32, 7) };

const alterUsers = (name: string, upsertions: readonly Upsertion[], deletions: readonly { name: string; mechanism?: number }[] = []) =>
  send(name, alterUserScramCredentials, 0, {
    deletions: deletions.map((deletion) => ({ mechanism: 1, ...deletion })),
    upsertions: upsertions.map((upsertion) => ({ name: 'alice', mechanism: 1, iterations: 4096, ...secrets, ...upsertion })),
  });

const describeUsers = (users: readonly string[] | null) =>
  send(`describe SCRAM credentials of ${users ?? 'all users'}`, describeUserScramCredentials, 0, {
    users: users?.map((name) => ({ name })) ?? null,
  });

export const scramCases: readonly ComparisonCase[] = [
  describeUsers(null),
  describeUsers(['alice']),
  alterUsers('change no credentials', []),
  alterUsers('create a credential', [{}]),
  alterUsers('change a credential', [{ iterations: 8192 }]),
  alterUsers('create a SCRAM-SHA-512 credential', [{ mechanism: 2, saltedPassword: Buffer.alloc(64, 7) }]),
  alterUsers('create credentials of several users', [{ name: 'bob' }, { name: 'carol' }]),
  alterUsers('create two credentials of a user in one request', [{ name: 'dave' }, { name: 'dave', mechanism: 2 }, { name: 'erin' }]),
  alterUsers('create three credentials of a user in one request', [{ name: 'd' }, { name: 'd' }, { name: 'd' }]),
  alterUsers('delete and create a credential in one request', [{ name: 'bob' }], [{ name: 'bob' }]),
  alterUsers('delete a missing credential and create it in one request', [{ name: 'frank' }], [{ name: 'frank' }]),
  alterUsers('delete two credentials of a user in one request', [], [{ name: 'alice' }, { name: 'alice', mechanism: 2 }]),
  alterUsers('delete a credential that does not exist', [], [{ name: 'nobody' }, { name: 'bob', mechanism: 2 }]),
  ...[0, 4095, 4096, 16384, 16385, -1].map((iterations) => alterUsers(`set ${iterations} iterations`, [{ name: 'i', iterations }])),
  ...[0, 3, -1].map((mechanism) => alterUsers(`create a credential of mechanism ${mechanism}`, [{ name: 'm', mechanism }])),
  ...[0, 3].map((mechanism) => alterUsers(`delete a credential of mechanism ${mechanism}`, [], [{ name: 'alice', mechanism }])),
  alterUsers('create a credential without a user', [{ name: '' }]),
  alterUsers('delete a credential without a user', [], [{ name: '' }]),
  alterUsers('create a credential without a salt', [{ name: 'unsalted', salt: Buffer.alloc(0) }]),
  alterUsers('create a credential without a password', [{ name: 'empty', saltedPassword: Buffer.alloc(0) }]),
  alterUsers('create a credential of a user with special characters', [{ name: 'a,b=c é' }]),
  describeUsers(null),
  describeUsers([]),
  describeUsers(['alice']),
  describeUsers(['alice', 'nobody', 'alice', 'bob']),
  describeUsers(['']),
  alterUsers('delete a credential', [], [{ name: 'alice' }, { name: 'carol' }]),
  describeUsers(null),
];

type Entity = Readonly<Record<string, string | null>>;
const parts = (entity: Entity) => Object.entries(entity).map(([entityType, entityName]) => ({ entityType, entityName }));

const alterQuotas = (name: string, entity: Entity, quotas: Readonly<Record<string, number | null>>, validateOnly = false) =>
  send(name, alterClientQuotas, 1, {
    entries: [
      { entity: parts(entity), ops: Object.entries(quotas).map(([key, value]) => ({ key, value: value ?? 0, remove: value === null })) },
    ],
    validateOnly,
  });

const describeQuotas = (name: string, components: Readonly<Record<string, readonly [number, string | null]>> = {}, strict = false) =>
  send(`find quotas ${name}`, describeClientQuotas, 1, {
    components: Object.entries(components).map(([entityType, [matchType, match]]) => ({ entityType, matchType, match })),
    strict,
  });

const alice = { user: 'alice' };
const exactly = (name: string) => [0, name] as const;
const defaultEntity = [1, null] as const;
const anyEntity = [2, null] as const;

const setEveryQuota = (value: number) => [
  alterQuotas(`set producer_byte_rate=${value}`, { user: 'p' }, { producer_byte_rate: value }),
  alterQuotas(`set request_percentage=${value}`, { user: 'r' }, { request_percentage: value }),
  alterQuotas(`set connection_creation_rate=${value}`, { ip: '10.0.0.2' }, { connection_creation_rate: value }),
];

export const quotaCases: readonly ComparisonCase[] = [
  describeQuotas('before any change'),
  send('change no quotas', alterClientQuotas, 1, { entries: [], validateOnly: false }),
  alterQuotas('set a quota of a user', alice, { producer_byte_rate: 1000, consumer_byte_rate: 2000 }),
  alterQuotas('set the same quota again', alice, { producer_byte_rate: 1000 }),
  alterQuotas('set a quota of the default user', { user: null }, { request_percentage: 50.5 }),
  alterQuotas('set a quota of a client id', { 'client-id': 'app' }, { controller_mutation_rate: 0.5 }),
  alterQuotas('set a quota of the default client id', { 'client-id': null }, { producer_byte_rate: 5 }),
  alterQuotas('set a quota of a user and a client id', { user: 'alice', 'client-id': 'app' }, { producer_byte_rate: 10 }),
  alterQuotas('set a quota of the default user and a client id', { user: null, 'client-id': 'app' }, { producer_byte_rate: 11 }),
  alterQuotas('set a quota of an IP address', { ip: '10.0.0.1' }, { connection_creation_rate: 7 }),
  alterQuotas('set a quota of all IP addresses', { ip: null }, { connection_creation_rate: 8 }),
  alterQuotas('set a quota of an invalid IP address', { ip: '300.1.2.3' }, { connection_creation_rate: 9 }),
  alterQuotas('set a quota of a user and an IP address', { user: 'alice', ip: '10.0.0.1' }, { connection_creation_rate: 9 }),
  alterQuotas('set a byte rate of an IP address', { ip: '10.0.0.1' }, { producer_byte_rate: 9 }),
  alterQuotas('set a connection rate of a user', alice, { connection_creation_rate: 9 }),
  alterQuotas('set a quota without an entity', {}, { producer_byte_rate: 9 }),
  alterQuotas('set a quota of an unknown entity type', { team: 'a' }, { producer_byte_rate: 9 }),
  alterQuotas('set a quota of a user without a name', { user: '' }, { producer_byte_rate: 9 }),
  alterQuotas('set an unknown quota', alice, { unknown: 9 }),
  alterQuotas('set a valid and an unknown quota', { user: 'half' }, { producer_byte_rate: 9, unknown: 9 }),
  alterQuotas('change nothing of a user', { user: 'nothing' }, {}),
  ...[0, -1, 0.5, 1e-7, 2.0000001, Number.MAX_VALUE].flatMap(setEveryQuota),
  alterQuotas('set connection_creation_rate=3000000000', { ip: '10.0.0.2' }, { connection_creation_rate: 3e9 }),
  alterQuotas('remove a quota that is not set', { user: 'nobody' }, { producer_byte_rate: null }),
  alterQuotas('remove an unknown quota', alice, { unknown: null }),
  alterQuotas('only validate a quota', { user: 'validated' }, { producer_byte_rate: 1 }, true),
  alterQuotas('only validate an invalid quota', { user: 'validated' }, { producer_byte_rate: -1 }, true),
  send('set a quota twice in one entry', alterClientQuotas, 1, {
    entries: [{ entity: parts(alice), ops: [1, 2].map((value) => ({ key: 'producer_byte_rate', value, remove: false })) }],
    validateOnly: false,
  }),
  send('set valid and invalid quotas in one request', alterClientQuotas, 0, {
    entries: [
      { entity: parts({ user: 'good' }), ops: [{ key: 'producer_byte_rate', value: 3, remove: false }] },
      { entity: parts({ user: 'bad' }), ops: [{ key: 'producer_byte_rate', value: -3, remove: false }] },
    ],
    validateOnly: false,
  }),

  describeQuotas('of all clients'),
  describeQuotas('of all clients, strictly', {}, true),
  ...[false, true].flatMap((strict) => {
    const how = strict ? ', strictly' : '';
    return [
      describeQuotas(`of a user${how}`, { user: exactly('alice') }, strict),
      describeQuotas(`of the default user${how}`, { user: defaultEntity }, strict),
      describeQuotas(`of any user${how}`, { user: anyEntity }, strict),
      describeQuotas(`of a client id${how}`, { 'client-id': exactly('app') }, strict),
      describeQuotas(`of a user and a client id${how}`, { user: exactly('alice'), 'client-id': exactly('app') }, strict),
      describeQuotas(`of any user and client id${how}`, { user: anyEntity, 'client-id': anyEntity }, strict),
      describeQuotas(`of any IP address${how}`, { ip: anyEntity }, strict),
      describeQuotas(`of an unknown user${how}`, { user: exactly('nobody') }, strict),
    ];
  }),
  describeQuotas('of an IP address and a user', { ip: anyEntity, user: anyEntity }),
  describeQuotas('of an unknown entity type', { team: anyEntity }),
  describeQuotas('with an unknown match type', { user: [3, null] }),
  describeQuotas('of a user without a name', { user: [0, null] }),
  describeQuotas('of the default user with a name', { user: [1, 'alice'] }),
  alterQuotas('remove quotas of a user', alice, { producer_byte_rate: null, consumer_byte_rate: null }),
  describeQuotas('of a user without quotas', { user: exactly('alice') }, true),

  alterQuotas('set a quota of a host', { ip: 'localhost' }, { connection_creation_rate: 9 }),
  ...[Number.POSITIVE_INFINITY, Number.NaN].flatMap(setEveryQuota),
  send('set quotas of a user in two entries', alterClientQuotas, 1, {
    entries: ['producer_byte_rate', 'consumer_byte_rate'].map((key) => ({
      entity: parts({ user: 'two' }),
      ops: [{ key, value: 3, remove: false }],
    })),
    validateOnly: false,
  }),
  send('set a quota of an entity with two users', alterClientQuotas, 1, {
    entries: [{ entity: [...parts(alice), ...parts({ user: 'bob' })], ops: [{ key: 'producer_byte_rate', value: 3, remove: false }] }],
    validateOnly: false,
  }),
  describeQuotas('after unusual changes'),
  alterQuotas('set a quota of an unknown host', { ip: 'unknown.invalid' }, { connection_creation_rate: 9 }),
];

const owner = { ownerPrincipalType: 'User', ownerPrincipalName: 'alice' };

export const delegationTokenCases: readonly ComparisonCase[] = [
  send('create a delegation token', createDelegationToken, 3, { ...owner, renewers: [], maxLifetimeMs: -1n }),
  send('create a delegation token with version 1', createDelegationToken, 1, { renewers: [], maxLifetimeMs: 1000n }),
  send('renew a delegation token', renewDelegationToken, 2, { hmac: Buffer.from('a'), renewPeriodMs: -1n }),
  send('expire a delegation token', expireDelegationToken, 2, { hmac: Buffer.from('a'), expiryTimePeriodMs: -1n }),
  send('describe all delegation tokens', describeDelegationToken, 3, { owners: null }),
  send('describe delegation tokens of nobody', describeDelegationToken, 3, { owners: [] }),
  send('describe delegation tokens of a user', describeDelegationToken, 3, { owners: [{ principalType: 'User', principalName: 'alice' }] }),
];
