import { expect, test } from 'vitest';
import { normalizeRegistryUrl } from './registry-url.ts';

test.each([
  ['/subjects/', '/subjects'],
  ['//subjects/a%2Fb/versions/?deleted=true', '/subjects/a%2Fb/versions?deleted=true'],
  ['/contexts/.a/subjects/s/versions/1', '/subjects/:.a:s/versions/1'],
  ['/contexts/a//subjects/s', '/subjects/:.a:s'],
  ['/contexts/%3A.a%3A/compatibility/subjects/s/versions', '/compatibility/subjects/:.a:s/versions'],
  ['/contexts/.a/subjects/%3A.b%3As', '/subjects/%3A.b%3As'],
  ['/contexts/.a/config', '/config/:.a:'],
  ['/contexts/.a/mode/s?force=true', '/mode/:.a:s?force=true'],
  ['/contexts/./config', '/config'],
  ['/contexts/.a/subjects?subjectPrefix=or&limit=1', '/subjects?limit=1&subjectPrefix=:.a:or'],
  ['/contexts/.a&b/schemas/ids/1', '/schemas/ids/1?subject=:.a%26b:'],
  ['/contexts/.a/', '/'],
  ['/contexts/.a/v1/topics', '/contexts/.a/v1/topics'],
  ['/v1/topics/', '/v1/topics/'],
  ['/configuration/', '/configuration/'],
])('GET %s is served as %s', (url, expected) => {
  expect(normalizeRegistryUrl('GET', url)).toBe(expected);
});
