import { array, defineApi, errorCode, string } from '../schema/index.ts';

/** SaslHandshake: selects the SASL mechanism with which the client authenticates. */
export const saslHandshake = defineApi({
  key: 17,
  name: 'SaslHandshake',
  versions: '0-1',
  flexible: 'none',
  listeners: ['broker', 'controller'],
  request: { mechanism: string('identifier') },
  response: { errorCode: errorCode(), mechanisms: array(string()) },
});
