import { bytes, defineApi, errorCode, type RequestInput, type RequestOf, type ResponseOf } from '../schema/index.ts';

/** Envelope: forwards the request of a client to the controller, with the client's principal and address. */
export const envelope = defineApi({
  key: 58,
  name: 'Envelope',
  versions: '0',
  flexible: '0+',
  listeners: ['controller'],
  request: {
    requestData: bytes(),
    requestPrincipal: bytes({ nullable: '0+' }),
    clientHostAddress: bytes(),
  },
  response: { responseData: bytes({ nullable: '0+', default: null }), errorCode: errorCode() },
});

export type EnvelopeRequest = RequestOf<typeof envelope>;
export type EnvelopeRequestInput = RequestInput<typeof envelope>;
export type EnvelopeResponse = ResponseOf<typeof envelope>;
