import { expect, test } from 'vitest';
import { memoryDisk } from '#platform';
import { isolatedHost } from '../host-environment.ts';
import { readGatewaySettings } from './gateway-options.ts';

test('a gateway rejects a setting that requires client certificates, because it would not enforce the requirement', async () => {
  const flags = { bootstrapServers: 'kafka:9092', port: '0', logLevel: 'info', config: ['ssl.client.auth=required'] };

  await expect(readGatewaySettings(flags, isolatedHost, memoryDisk())).rejects.toThrow('does not check client certificates');
});
