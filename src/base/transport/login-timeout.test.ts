import { expect, test } from 'vitest';
import { largeRequestFrame, requestFrame, startServer } from './testing-server.ts';

const listener = { name: 'CLIENTS', protocol: 'SASL_PLAINTEXT' } as const;

test('a client that does not log in within 30 s is disconnected, even if it sends requests', async () => {
  const { network, clock, lines } = await startServer({ listener, onRequest: () => null });
  const peer = network.accept();

  for (let second = 0; second < 29; second++) {
    peer.receive(requestFrame(second));
    await clock.advance(1_000);
  }
  expect(peer.isClosed).toBe(false);
  await clock.advance(1_000);

  expect(peer.isClosed).toBe(true);
  expect(lines[0]).toContain('did not complete its login within 30 s');
});

test('a stall of the broker does not count towards the deadline of a login', async () => {
  const { network, clock } = await startServer({ listener, onRequest: () => null });
  const peer = network.accept();
  peer.receive(requestFrame(1));

  clock.stall(3_600_000);
  await clock.advance(1_000);

  expect(peer.isClosed).toBe(false);
});

test('a client that has logged in stays connected', async () => {
  const { network, clock } = await startServer({
    listener,
    onRequest: (_frame, connection) => {
      connection.hasLoggedIn = true;
      return null;
    },
  });
  const peer = network.accept();

  peer.receive(requestFrame(1));
  await clock.advance(60_000);

  expect(peer.isClosed).toBe(false);
});

test.each([
  { protocol: 'PLAINTEXT', allowsPlaintext: false },
  { protocol: 'SASL_SSL', allowsPlaintext: true },
] as const)('with $protocol and no login, the first request may be late and large', async ({ protocol, allowsPlaintext }) => {
  const { network, clock, requests, lines } = await startServer({ listener: { name: 'CLIENTS', protocol }, allowsPlaintext });
  const peer = network.accept();

  await clock.advance(599_000);
  peer.receive(largeRequestFrame(2_000_000));

  expect([requests.length, lines]).toEqual([1, []]);
});

test('a SASL listener logs a warning and closes a connection that stays silent or sends a large request before its login', async () => {
  const { network, clock, lines } = await startServer({ listener });
  const [silent, large] = [network.accept(), network.accept()];

  large.receive(largeRequestFrame(8_193));
  await clock.advance(30_000);

  expect([silent.isClosed, large.isClosed]).toEqual([true, true]);
  expect(lines).toEqual([expect.stringContaining('sasl.server.max.receive.size'), expect.stringContaining('sent nothing for 30 s')]);
});
