import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { allApis, type Message, privateApis } from '#protocol';
import { firstPrivateTag } from '#protocol/extensions/tagged-fields.ts';
import { storedMessages } from '#protocol/stored/testing.ts';

const page = readFileSync(new URL('../docs/reference/protocol-extensions.md', import.meta.url), 'utf8');

/** Returns `tag | name` for each private field, at any depth. */
function privateFields(fields: Message['fields'] = {}): string[] {
  return Object.entries(fields).flatMap(([name, field]) =>
    (field.tag ?? 0) >= firstPrivateTag ? [`${field.tag} | \`${name}\``] : privateFields((field.element ?? field).fields),
  );
}

test('protocol-extensions.md lists exactly the private fields and APIs', () => {
  const messages = [...[...allApis.values()].flatMap((api) => [api.request, api.response]), ...storedMessages];
  const defined = [
    ...messages.flatMap(({ name, fields }) => privateFields(fields).map((field) => `${name} | ${field}`)),
    ...[...privateApis.values()].map(({ key, name }) => `${key} | ${name}`),
  ];

  const documented = Array.from(page.matchAll(/^\| ((?:\w+ \| )?\d+ \| \S+) \|/gm), ([, row]) => row);

  expect(documented.sort()).toEqual(defined.sort());
});
