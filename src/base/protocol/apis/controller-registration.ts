import { array, bool, defineApi, errorCode, int16, int32, string, uint16, uuid } from '../schema/index.ts';

/** ControllerRegistration: registers a controller with the active controller, including its listeners and supported features. */
export const controllerRegistration = defineApi({
  key: 70,
  name: 'ControllerRegistration',
  versions: '0',
  flexible: '0+',
  listeners: ['controller'],
  request: {
    controllerId: int32(),
    incarnationId: uuid(),
    zkMigrationReady: bool(),
    listeners: array({ name: string('identifier'), host: string('identifier'), port: uint16(), securityProtocol: int16() }),
    features: array({ name: string('identifier'), minSupportedVersion: int16(), maxSupportedVersion: int16() }),
  },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode(),
    errorMessage: string({ nullable: '0+' }),
  },
});
