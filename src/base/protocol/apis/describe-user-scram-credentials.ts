import { array, defineApi, errorCode, int8, int32, string } from '../schema/index.ts';

/** DescribeUserScramCredentials: returns the SCRAM mechanisms and iteration counts of users, without their secrets. */
export const describeUserScramCredentials = defineApi({
  key: 50,
  name: 'DescribeUserScramCredentials',
  versions: '0',
  flexible: '0+',
  listeners: ['broker', 'controller'],
  request: { users: array({ name: string('principal') }, { nullable: '0+' }) },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode(),
    errorMessage: string({ nullable: '0+' }),
    results: array({
      user: string(),
      errorCode: errorCode(),
      errorMessage: string({ nullable: '0+' }),
      credentialInfos: array({ mechanism: int8(), iterations: int32() }),
    }),
  },
});
