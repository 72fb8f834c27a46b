import { fetchText } from '#platform';
import type { RemoteRegistryOptions } from '#schemas';
import type { ClientCredentials } from '#security';

/**
 * Creates the transport for the requests of a `RemoteRegistry`, with TLS settings and a login. A user and a password in the URL override
 * that login.
 */
export function registryTransport({ tls, authorization }: ClientCredentials): RemoteRegistryOptions['transport'] {
  return async (url, request) => {
    // Get the header for each request, because an access token can expire while a command runs.
    const headers = { ...(authorization && { authorization: await authorization() }), ...request.headers };
    return fetchText(url, { ...request, headers, tls });
  };
}
