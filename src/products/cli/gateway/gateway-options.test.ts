import { expect, test } from 'vitest';
import { memoryDisk } from '#platform';
import { isolatedHost } from '../host-environment.ts';
import { readGatewaySettings } from './gateway-options.ts';

test('a gateway refuses to require client certificates, because it would serve clients without one', async () => {
  const flags = { bootstrapServers: 'kafka:9092', port: '0', logLevel: 'info', config: ['ssl.client.auth=required'] };

  await expect(readGatewaySettings(flags, isolatedHost, memoryDisk())).rejects.toThrow('does not check client certificates');
});
