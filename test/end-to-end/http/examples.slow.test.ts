import { afterAll, beforeAll, expect, test } from 'vitest';
import { exampleServer } from '#http/docs/example-command.ts';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';
import { codeBlocksOf, hasShellCommands } from '../../support/pages.ts';
import { runSuccessfully } from '../../support/processes.ts';

let cluster: BrokersInProcess;
beforeAll(async () => {
  cluster = await BrokersInProcess.start(1, {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
  });
}, 60_000);
afterAll(async () => {
  await cluster?.[Symbol.asyncDispose]();
});

/** Returns the commands on the page /docs, with those that delete something at the end. */
async function exampleCommands(): Promise<string[]> {
  // In a browser, the script of the page inserts the broker's address.
  const page = (await (await fetch(cluster.url(0, '/docs'))).text()).replaceAll(exampleServer, new URL(cluster.url(0, '/')).host);
  const commands = [...page.matchAll(/<pre class="command">(curl [^<]*)<\/pre>/g)].map(([, command]) =>
    command!.replaceAll('&quot;', '"').replaceAll('&lt;', '<').replaceAll('&gt;', '>').replaceAll('&amp;', '&'),
  );
  return [...commands.filter((command) => !command.includes('-X DELETE')), ...commands.filter((command) => command.includes('-X DELETE'))];
}

test('docs/reference/http-api.md has the same example commands as /docs', async () => {
  const shown = codeBlocksOf('docs/reference/http-api.md').filter(hasShellCommands);
  const { host } = new URL(cluster.url(0, '/'));

  expect(shown.map(({ code }) => code.trim().replace(exampleServer, host)).sort()).toEqual((await exampleCommands()).sort());
});

test('every example command in /docs succeeds when pasted, unless it refers to a resource that does not exist', {
  timeout: 60_000,
}, async () => {
  const commands = await exampleCommands();
  const script = commands.map((command) => command.replace(/^curl /, `curl --silent --output /dev/null --write-out '%{http_code}\\n' `));

  const statuses = (await runSuccessfully('bash', ['-c', script.join('\n')])).trim().split('\n');

  expect(commands.length).toBeGreaterThan(40);
  const results = commands.map((command, index) => `${statuses[index]} ${command}`);
  // Schemas need a schema registry, and this broker has none.
  expect(results.filter((result) => !/^(2\d\d|404|409) |^501 .*\/schemas\//.test(result))).toEqual([]);
});
