import { defineMessage, int16, int32, string } from '../schema/index.ts';

/**
 * Header of all requests. The client id is never encoded as a compact string, so that brokers of any version can read an ApiVersions
 * request.
 */
export const requestHeader = defineMessage({
  name: 'RequestHeader',
  versions: '1-2',
  flexible: '2+',
  fields: {
    requestApiKey: int16(),
    requestApiVersion: int16(),
    correlationId: int32(),
    clientId: string('clientId', { nullable: '1+', flexible: 'none' }),
  },
});

/** Header of all responses. */
export const responseHeader = defineMessage({
  name: 'ResponseHeader',
  versions: '0-1',
  flexible: '1+',
  fields: { correlationId: int32() },
});
