import { expect, test } from 'vitest';
import { run } from './processes.ts';

test.each([
  { log: 'TxnOffsetCommit v3 returned NOT_LEADER_OR_FOLLOWER, which Kafka clients do not expect', code: 1 },
  { log: 'broker is unfenced and serves requests', code: 0 },
])('a campaign that ignores errors exits with $code if a broker has logged "$log" (K1)', async ({ log, code }) => {
  const checker = new URL('unexpected-error-codes.ts', import.meta.url).href;
  const campaign = `(await import('${checker}')).checkErrorCodes('${log}'); process.exit(0);`;

  expect(await run(process.execPath, ['--input-type=module', '--eval', campaign])).toMatchObject({ code });
});
