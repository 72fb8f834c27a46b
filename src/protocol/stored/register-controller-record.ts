import { array, bool, defineMessage, int16, int32, string, uint16, uuid } from '../schema/index.ts';

/** Registers a controller with its endpoints and supported features. */
export const registerControllerRecord = defineMessage({
  name: 'RegisterControllerRecord',
  apiKey: 27,
  versions: '0',
  flexible: '0+',
  fields: {
    controllerId: int32(),
    incarnationId: uuid(),
    zkMigrationReady: bool(),
    endPoints: array({ name: string(), host: string(), port: uint16(), securityProtocol: int16() }),
    features: array({ name: string(), minSupportedVersion: int16(), maxSupportedVersion: int16() }),
  },
});
