import { expect, test } from 'vitest';
import { nodePlatform } from '#platform';
import { choosePort } from './free-ports.ts';

test('--port=0 chooses ports that the operating system does not use for outgoing connections', async () => {
  for (let attempt = 0; attempt < 20; attempt++) {
    const port = Number(await choosePort({ port: '0', count: '3' } as never, nodePlatform()));

    expect(port).toBeGreaterThanOrEqual(30_000);
    // Linux uses the ports from 32768 on, other systems only higher ones.
    expect(port + 2).toBeLessThan(32_768);
  }
});
