import {
  array,
  bytes,
  defineApi,
  errorCode,
  int8,
  int32,
  type RequestInput,
  type RequestOf,
  type ResponseInput,
  string,
} from '../schema/index.ts';

/** AlterUserScramCredentials: creates, changes or deletes the SCRAM credentials of users. */
export const alterUserScramCredentials = defineApi({
  key: 51,
  name: 'AlterUserScramCredentials',
  versions: '0',
  flexible: '0+',
  listeners: ['broker', 'controller'],
  request: {
    deletions: array({ name: string('principal'), mechanism: int8() }),
    upsertions: array({
      name: string('principal'),
      mechanism: int8(),
      iterations: int32(),
      salt: bytes(),
      saltedPassword: bytes(),
    }),
  },
  response: {
    throttleTimeMs: int32(),
    results: array({ user: string(), errorCode: errorCode(), errorMessage: string({ nullable: '0+' }) }),
  },
});

export type AlterUserScramCredentialsRequest = RequestOf<typeof alterUserScramCredentials>;
export type AlterUserScramCredentialsRequestInput = RequestInput<typeof alterUserScramCredentials>;
export type AlterUserScramCredentialsResponseInput = ResponseInput<typeof alterUserScramCredentials>;
