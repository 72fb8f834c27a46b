import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { registryTransport } from '#cli/common/registry-transport.ts';
import { runInProcess } from '#cli/testing-in-process.ts';
import { type KafkaCluster, startCluster } from '#embed';
import { RemoteRegistry } from '#schemas';
import { parseConsoleBlock } from '../support/console-block.ts';
import { codeBlocksOf } from '../support/pages.ts';

const page = 'docs/schemas/command-line.md';
const root = process.cwd();
const directory = mkdtempSync(join(tmpdir(), 'kafka-lite-schemas-'));
let cluster: KafkaCluster;
let other: KafkaCluster;

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

const schema = (words: string) => runInProcess(['schema', ...words.split(' ')]);
const readLog = async () => (await cluster.records('_schemas')).length;

beforeAll(async () => {
  [cluster, other] = await Promise.all([startCluster(), startCluster()]);
  vi.stubEnv('KAFKA_BOOTSTRAP_SERVERS', cluster.bootstrap);
  process.chdir(directory);
});
beforeEach(async () => {
  await Promise.all([cluster.reset(), other.reset()]);
  for (const [, path, text] of readFileSync(join(root, page), 'utf8').matchAll(/^```\w+ (\S+)\n(.*?)^```$/gms)) write(path!, text!);
});
afterAll(async () => {
  process.chdir(root);
  vi.unstubAllEnvs();
  await Promise.all([cluster.close(), other.close()]);
  rmSync(directory, { recursive: true });
});

describe('the schema commands', { timeout: 60_000 }, () => {
  test(`print what ${page} shows`, async () => {
    const commands = codeBlocksOf(page).flatMap(({ language, code }) => (language === 'console' ? parseConsoleBlock(code) : []));

    for (const { command, prints } of commands) {
      const words = command.replace('localhost:8080', cluster.bootstrap).replace('localhost:9092', other.bootstrap).split(' ').slice(1);
      expect(await runInProcess(words), command).toEqual({ code: 0, output: prints, errors: '' });
    }
    expect(commands).toHaveLength(9);
  });

  test('list and check create no topic', async () => {
    expect(await schema('list')).toEqual({ code: 0, output: '', errors: 'The registry has no schemas.\n' });
    expect(await schema('check a proto/shop/payment.proto --allow-new')).toMatchObject({ code: 0 });

    await expect(readLog()).rejects.toThrow('does not exist');
  });

  test('the commands distinguish incompatible, invalid and missing schemas, and change nothing in these cases', async () => {
    await schema('register --topic=orders order.avsc');
    write('new.avsc', readFileSync('order.avsc', 'utf8').replace('"id"', '"number"'));
    write('bad.avsc', '{\n  "type": "strng"\n}');
    const before = await readLog();

    for (const [words, code, message] of [
      ['check orders-value new.avsc', 5, /^error: new.avsc is incompatible with orders-value.\n {2}.*number/],
      ['register orders-value new.avsc', 5, /^error: new.avsc is incompatible with orders-value.\n {2}.*number/],
      ['check orders-value bad.avsc', 6, /^error: bad.avsc:2:11: /],
      ['check new bad.avsc', 6, /^error: bad.avsc:2:11: /],
      ['register new bad.avsc', 6, /^error: bad.avsc:2:11: /],
      ['check new order.avsc --reference=A=gone', 6, /^error: order.avsc: a reference does not exist/],
      ['check new proto/shop/payment.proto -I .', 6, /^error: proto\/shop\/payment.proto:3:1: cannot find the import/],
      ['check orders-value order.avsc --registry=http://127.0.0.1:2', 4, /does not respond/],
      ['check odrers-value new.avsc', 3, /Did you mean "orders-value"\?\n.*add --allow-new/],
      ['check orders-value new.avsc --allow-new', 5, /incompatible/],
      ['check order.avsc', 2, /The subject is missing/],
      ['get orders', 3, /Did you mean "orders-value"\?/],
      ['delete odrers-value', 3, /Did you mean "orders-value"\?/],
      ['get --topic=orders --schema-version=2', 3, /Versions of orders-value: 1\./],
      ['delete orders-value --version 2', 3, /Versions of orders-value: 1\./],
      ['delete orders-value --permanent', 2, /Nothing changed. Add --yes/],
      ['takeover', 2, /Nothing changed. Add --yes/],
      ['config --compatibility=backwards', 2, /Did you mean BACKWARD\?/],
    ] as const)
      expect(await schema(words), words).toMatchObject({ code, errors: expect.stringMatching(message) });

    expect(await readLog()).toBe(before);
  });

  test('a new property in an open JSON Schema object is accepted after running the command that the error suggests', async () => {
    write('first.json', '{"type":"object"}');
    write('second.json', '{"type":"object","properties":{"age":{"type":"integer"}}}');
    await schema('register users first.json');
    await schema('config --compatibility=FULL');
    const [, fix] = /\(schema (config .*?)\)/.exec((await schema('register users second.json')).errors)!;

    expect((await schema(fix!.replace('SUBJECT', 'users'))).output).toBe(
      'compatibility=FULL\nmode=READWRITE\ncompatibilityPolicy=LENIENT\n',
    );

    expect(await schema('register users second.json')).toMatchObject({ code: 0 });
  });

  test('`schema check` accepts a compatible change to an import, and a rejected `schema register` stores no imports', async () => {
    const [money, payment] = ['proto/shop/money.proto', 'proto/shop/payment.proto'];
    await schema(`register payments ${payment}`);
    const before = await readLog();
    write(money, `${readFileSync(money, 'utf8')}message Rate { double value = 1; }`);
    write('proto/bad.proto', readFileSync(payment, 'utf8').replace('Money amount', 'string amount'));

    expect(JSON.parse((await schema(`check payments ${payment} --json`)).output)).toMatchObject({
      compatible: true,
      result: 'compatible',
      imports: [{ subject: 'shop/money.proto', result: 'compatible' }],
    });
    expect(await schema('register payments proto/bad.proto')).toMatchObject({ code: 5, errors: expect.stringContaining('amount') });
    expect(await readLog()).toBe(before);

    await schema(`register payments ${payment}`);
    expect((await schema('get payments')).errors).toBe(
      'payments, version 2, id 4, PROTOBUF\nreferences shop/money.proto=shop/money.proto:2\n',
    );
  });

  test('`schema delete --schema-version=latest --permanent` removes only that version, and shell completion lists subjects', async () => {
    write('second.avsc', readFileSync('order.avsc', 'utf8').replace('"fields"', '"doc": "2", "fields"'));
    for (const file of ['order.avsc', 'second.avsc']) await schema(`register orders-value ${file}`);

    expect(await schema('delete orders-value --schema-version=latest --permanent --yes')).toMatchObject({ code: 0 });

    expect(JSON.parse((await schema('list --deleted --json')).output)).toEqual([
      { subject: 'orders-value', version: 1, id: 1, schemaType: 'AVRO' },
    ]);
    await expect.poll(async () => (await runInProcess(['complete', '--', 'schema', 'get', 'o'])).output).toBe('orders-value\n');
  });

  test("--topic selects the topic's subject in the schema context of that topic", async () => {
    await schema('register orders-value order.avsc');
    await cluster.createTopics({ orders: { config: { 'confluent.schema.validation.context.name': '.prod' } } });

    expect((await schema('register --topic=orders proto/shop/payment.proto')).output).toMatch(/:\.prod:shop.*\n.* of :\.prod:orders-value/);
    for (const words of ['check proto/shop/payment.proto', 'get', 'config --compatibility=FULL', 'delete --permanent --yes'])
      expect((await schema(`${words} --topic=orders --json`)).output, words).toContain('":.prod:orders-value"');

    expect(await schema('get orders-value')).toMatchObject({ code: 0 });
    expect((await schema(`get --topic=orders --registry=${cluster.schemaRegistryUrl}`)).errors).toMatch(/^orders-value, /);
  });

  test("delete --topic fails if the topic does not exist, because the topic's schema context is then unknown", async () => {
    await schema('register orders-value order.avsc');

    expect(await schema('delete --topic=orders --permanent --yes')).toMatchObject({ code: 2, errors: expect.stringContaining('unknown') });

    expect(await schema('get orders-value')).toMatchObject({ code: 0 });
  });

  test('import copies a history whose scale has changed, although register refuses that change', async () => {
    for (const scale of [2, 4]) write(`${scale}.avsc`, JSON.stringify({ type: 'bytes', logicalType: 'decimal', precision: 9, scale }));
    const source = `--registry=${other.schemaRegistryUrl}`;
    await schema(`register price 2.avsc ${source}`);
    expect(await schema(`register price 4.avsc ${source}`)).toMatchObject({ code: 5, errors: expect.stringContaining('scale 4') });
    for (const words of ['config --compatibility=NONE', 'register price 4.avsc', 'config --compatibility=FULL_TRANSITIVE'])
      await schema(`${words} ${source}`);

    expect(await schema(`import ${other.schemaRegistryUrl}`)).toMatchObject({
      code: 0,
      output: expect.stringContaining('Copied 2 versions'),
    });

    expect((await schema('register price 2.avsc')).output).toContain('version 1');
  });

  test("a subject's own config without a level keeps the level of the registry", async () => {
    write('wider.avsc', readFileSync('order.avsc', 'utf8').replace('"long"', '"double"'));
    await schema('register orders-value order.avsc');
    await schema('config --compatibility=FULL');

    await fetch(`${cluster.schemaRegistryUrl}/config/orders-value`, { method: 'PUT', body: '{"normalize":true}' });

    expect((await schema('config orders-value')).output).toMatch(/compatibility=FULL\n.*normalize=true/s);
    expect(await schema('register orders-value wider.avsc')).toMatchObject({ code: 5 });
  });

  test('register names a pattern that validation cannot check', async () => {
    write('name.json', '{"type":"object","properties":{"name":{"pattern":"a(?!b)"}}}');

    expect(await schema('register names name.json')).toMatchObject({
      code: 0,
      errors: expect.stringContaining('ignores the pattern "a(?!b)"'),
    });
  });

  test('import copies an alias that has no versions, also into another context', async () => {
    await other.reset({ schemas: { a: '"int"', ':.prod:b': '"long"' } });
    const source = new RemoteRegistry({ url: other.schemaRegistryUrl, timeoutMs: 10_000, transport: registryTransport({}) });
    await source.updateConfig('orders-value', { alias: 'a' });
    await source.updateConfig(':.test:c', { alias: ':.prod:b' });

    expect(await schema(`import ${other.schemaRegistryUrl}`)).toMatchObject({ code: 0 });

    expect([(await schema('get orders-value')).output, (await schema('get :.test:c')).output]).toEqual(['"int"\n', '"long"\n']);
  });

  test('import writes nothing if ids conflict, and restores the mode after Ctrl-C', async () => {
    await other.reset({ schemas: { a: '"int"', b: '"long"' } });
    await schema('register orders-value order.avsc');
    const before = await readLog();
    expect(await schema(`import ${other.schemaRegistryUrl}`)).toMatchObject({
      code: 5,
      errors: expect.stringContaining('a version 1 has id 1'),
    });
    expect(await readLog()).toBe(before);

    await cluster.reset();
    const { register } = RemoteRegistry.prototype;
    vi.spyOn(RemoteRegistry.prototype, 'register').mockImplementationOnce(function (this: RemoteRegistry, ...args) {
      process.listeners('SIGINT').at(-1)!('SIGINT');
      return register.apply(this, args);
    });
    expect(await schema(`import ${other.schemaRegistryUrl}`)).toMatchObject({
      code: 130,
      output: expect.stringContaining('Copied 1 version,'),
    });
    expect((await schema('config')).output).toContain('mode=READWRITE');
    expect((await schema(`import ${other.schemaRegistryUrl}`)).output).toMatch(/Copied 1 version,.* 1 version already existed/);
  });

  test('register writes to the _schemas topic of another registry only after `schema takeover`', async () => {
    const key = JSON.stringify({ keytype: 'SCHEMA', subject: 'old', version: 1, magic: 1 });
    const value = { subject: 'old', version: 1, id: 7, schema: '"int"', deleted: false };
    await cluster.createTopics({ _schemas: { config: { 'cleanup.policy': 'compact' }, records: [{ key, value }] } });
    expect(await schema('register new order.avsc')).toMatchObject({ code: 1, errors: expect.stringContaining('takeover') });

    expect(await schema('takeover --yes')).toMatchObject({ code: 0 });

    expect((await schema('register new order.avsc')).output).toContain('with id 8');
  });

  test('the commands use the login and CA of --command-config for brokers, and those of --registry-config for --registry', async () => {
    await using secure = await startCluster({ security: { users: { alice: 'secret' } }, schemas: { a: '"int"' } });
    const { properties, http } = secure.clientSettings('alice');
    write('kafka.properties', properties);
    write('ca.pem', http.ca!);
    write('anonymous.properties', 'ssl.truststore.location=ca.pem');
    write('registry.properties', 'schema.registry.ssl.truststore.location=ca.pem\nbasic.auth.user.info=alice:secret');
    vi.stubEnv('KAFKA_LITE_COMMAND_CONFIG', 'kafka.properties');
    const url = `--registry=${secure.schemaRegistryUrl}`;

    expect(await schema('get a')).toMatchObject({ code: 0, output: '"int"\n' });
    expect(await schema(`get a ${url} --registry-config=registry.properties`)).toMatchObject({ code: 0, output: '"int"\n' });
    expect(await schema(`get a ${url} --registry-config=anonymous.properties`)).toMatchObject({
      code: 1,
      errors: expect.stringContaining('401'),
    });
    vi.stubEnv('KAFKA_LITE_COMMAND_CONFIG', undefined);
  });
});
