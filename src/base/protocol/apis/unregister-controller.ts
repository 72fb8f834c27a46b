import { defineApi, errorCode, int32, type RequestOf, type ResponseInput, string } from '../schema/index.ts';

/** UnregisterController: removes the registration of a controller that was permanently shut down. */
export const unregisterController = defineApi({
  key: 94,
  name: 'UnregisterController',
  versions: '0',
  flexible: '0+',
  listeners: ['broker', 'controller'],
  request: { controllerId: int32() },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode(),
    errorMessage: string({ nullable: '0+' }),
  },
});

export type UnregisterControllerRequest = RequestOf<typeof unregisterController>;
export type UnregisterControllerResponseInput = ResponseInput<typeof unregisterController>;
