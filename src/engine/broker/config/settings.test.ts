import { expect, test } from 'vitest';
import { EffectiveConfigs, emptyImage } from '#metadata';
import { readConnectionLimits } from './settings.ts';

// A connection that its client has already reset has an empty address.
test.each([
  { overrides: '', limits: {} },
  { overrides: '10.0.0.1:100, ::1:0,', limits: { '10.0.0.1': 100, '::1': 0 } },
])('max.connections.per.ip.overrides=$overrides sets no limit for the empty address', ({ overrides, limits }) => {
  const configs = new EffectiveConfigs({ nodeId: 1, properties: new Map([['max.connections.per.ip.overrides', overrides]]) });

  expect(Object.fromEntries(readConnectionLimits(configs, emptyImage, 'PLAINTEXT').maxConnectionsByIp)).toEqual(limits);
});
