import { apiVersionsRequestExtensions, apiVersionsResponseExtensions } from '../extensions/tagged-fields.ts';
import { array, bool, defineApi, errorCode, int16, int32, int64, type RequestOf, type ResponseOf, string } from '../schema/index.ts';

/** ApiVersions: returns the APIs, API versions and features that this broker supports. */
export const apiVersions = defineApi({
  key: 18,
  name: 'ApiVersions',
  versions: '0-5',
  flexible: '3+',
  listeners: ['broker', 'controller'],
  request: {
    clientSoftwareName: string('identifier', { versions: '3+', ignorable: true }),
    clientSoftwareVersion: string('identifier', { versions: '3+', ignorable: true }),
    /** The cluster to which the client intended to connect. Null skips the check for misrouted connections (KIP-1242). */
    clusterId: string('identifier', { versions: '5+', nullable: '5+', default: null, ignorable: true }),
    /** The broker to which the client intended to connect. -1 skips the check for misrouted connections (KIP-1242). */
    nodeId: int32({ versions: '5+', default: -1, ignorable: true }),
    ...apiVersionsRequestExtensions,
  },
  response: {
    errorCode: errorCode(),
    apiKeys: array({ apiKey: int16(), minVersion: int16(), maxVersion: int16() }),
    throttleTimeMs: int32({ versions: '1+', ignorable: true }),
    supportedFeatures: array({ name: string(), minVersion: int16(), maxVersion: int16() }, { versions: '3+', tag: 0, ignorable: true }),
    /** Version number of the finalized features, which increases whenever a feature changes; -1 if the features are unknown. */
    finalizedFeaturesEpoch: int64({ versions: '3+', tag: 1, default: -1n, ignorable: true }),
    finalizedFeatures: array(
      { name: string(), maxVersionLevel: int16(), minVersionLevel: int16() },
      { versions: '3+', tag: 2, ignorable: true },
    ),
    zkMigrationReady: bool({ versions: '3+', tag: 3, default: false, ignorable: true }),
    ...apiVersionsResponseExtensions,
  },
});

export type ApiVersionsRequest = RequestOf<typeof apiVersions>;
export type ApiVersionsResponse = ResponseOf<typeof apiVersions>;
