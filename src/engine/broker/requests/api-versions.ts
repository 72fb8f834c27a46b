import { kraftVersionFeature, type MetadataImage, supportedFeatures } from '#metadata';
import { privateApis, type RequestOf, type ResponseInput } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import type { ClientLogins } from '#security';
import { shortText } from '#util';
import type { Caller } from './caller.ts';
import { type Handler, handler } from './handler.ts';

const softwareNamePattern = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/;

export interface ApiVersionsDependencies {
  readonly nodeId: number;
  readonly clientLogins: Pick<ClientLogins, 'prepareLogin'>;
  readonly clusterId: () => string | undefined;
  readonly image: () => MetadataImage;
  /** The handlers of all features. */
  readonly handlers: () => readonly Handler[];
}

/** ApiVersions: returns the APIs that have a handler, with the supported versions. */
export const handleApiVersions = handler(
  apiVersions,
  {
    versions: '0-5',
    access: 'anyone',
    beforeFormed: true,
    failed: (_request, { errorName }) => (errorName === 'BROKER_NOT_AVAILABLE' ? 'close' : { errorCode: errorName, apiKeys: [] }),
  },
  (request, context, dependencies: ApiVersionsDependencies) => {
    const { connection } = context.caller;
    const respond = () => listApiVersions(request, context, dependencies);
    // Never delay other brokers, which ask for the private APIs. This broker may need them to get its users.
    const waiting = connection?.restricted && !request.includePrivateApis ? dependencies.clientLogins.prepareLogin(connection) : undefined;
    return waiting?.then(respond) ?? respond();
  },
);

function listApiVersions(
  request: RequestOf<typeof apiVersions>,
  { apiVersion, caller }: { readonly apiVersion: number; readonly caller: Pick<Caller, 'connection'> },
  { clusterId, handlers, image, nodeId }: ApiVersionsDependencies,
): ResponseInput<typeof apiVersions> {
  if (apiVersion >= 3) {
    const { clientSoftwareName: name, clientSoftwareVersion: version } = request;
    if (!softwareNamePattern.test(name) || !softwareNamePattern.test(version)) return { errorCode: 'INVALID_REQUEST', apiKeys: [] };
    if (caller.connection !== undefined) caller.connection.clientSoftware = { name: shortText(name), version: shortText(version) };
  }
  const responder = { nodeId, isOtherCluster: isOtherCluster(request.clusterId, clusterId()) };
  if (responder.isOtherCluster || (request.nodeId !== -1 && request.nodeId !== nodeId)) {
    return { errorCode: 'REBOOTSTRAP_REQUIRED', apiKeys: [], ...(request.includePrivateApis && { responder }) };
  }
  if (clusterId() === undefined && caller.connection !== undefined)
    caller.connection.isMisrouted = () => isOtherCluster(request.clusterId, clusterId());
  return {
    errorCode: 'NONE',
    apiKeys: handlers()
      .filter(({ api }) => request.includePrivateApis || !privateApis.has(api.key))
      .filter(({ isAdvertised }) => isAdvertised?.() ?? true)
      .map(advertisedVersions),
    throttleTimeMs: 0,
    // Below version 4, omit features whose minimum version is 0, because they break older Java clients (KAFKA-17011).
    // Always omit features that have only level 0, as Apache Kafka does.
    supportedFeatures: supportedFeatures
      .filter((feature) => feature.maxVersion > 0 && (apiVersion >= 4 || feature.minVersion > 0))
      .map(({ name, minVersion, maxVersion }) => ({ name, minVersion, maxVersion })),
    finalizedFeaturesEpoch: image().offset,
    // Add the level of kraft.version, because it is a property of the quorum and not a feature in the metadata log.
    finalizedFeatures: [...image().features, [kraftVersionFeature, 1] as const].map(([name, level]) => ({
      name,
      maxVersionLevel: level,
      minVersionLevel: level,
    })),
  };
}

/**
 * Response to an ApiVersions request with an unsupported version. The response is encoded in version 0, so that every client can read it
 * and retry with a supported version.
 */
export function unsupportedApiVersions(own: Handler): ResponseInput<typeof apiVersions> {
  return { errorCode: 'UNSUPPORTED_VERSION', apiKeys: [advertisedVersions(own)] };
}

function advertisedVersions({ api, versions, advertisedMin }: Handler) {
  return { apiKey: api.key, minVersion: advertisedMin ?? versions.min, maxVersion: versions.max };
}

/** Whether the client expects a broker of another cluster. False until this broker knows its own cluster id. */
function isOtherCluster(requested: string | null, own: string | undefined): boolean {
  return requested !== null && own !== undefined && requested !== own;
}
