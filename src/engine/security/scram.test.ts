import { expect, test } from 'vitest';
import { createScramCredential } from './scram.ts';

test('the SCRAM-SHA-256 credential for the example of RFC 7677 has the right keys', async () => {
  const salt = Buffer.from('W22ZaJ0SNY7soEsUEjb6gQ==', 'base64');

  const credential = await createScramCredential({ password: 'pencil', mechanism: 'SCRAM-SHA-256', iterations: 4096, salt });

  expect(credential.storedKey.toString('base64')).toBe('WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=');
  expect(credential.serverKey.toString('base64')).toBe('wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU=');
});
