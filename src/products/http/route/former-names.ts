/**
 * Names from before version 0.1 that scripts still use. Requests are translated before anything else reads them, so routes, access checks
 * and the documentation know only the current names.
 */

const formerPath = /^(\/v1\/(?:cluster|(?:topics|groups|brokers)\/[^/?#]+))\/settings(?=\?|$)/;
const formerTopicKeys = { settings: 'config', replicas: 'replicationFactor' };

/** Translates `/v1/topics/orders/settings` to `/v1/topics/orders/config`. */
export function translateFormerPath(url: string): string {
  return url.replace(formerPath, '$1/config');
}

/**
 * Renames outdated keys to their current names in a request body that creates or changes a topic. If the body contains both names of a key,
 * both stay, and validation rejects the body.
 */
export function translateFormerKeys(routeId: string, body: unknown): unknown {
  if ((routeId !== 'createTopic' && routeId !== 'updateTopic') || typeof body !== 'object' || body === null) return body;
  const keys = body as Record<string, unknown>;
  for (const [former, current] of Object.entries(formerTopicKeys)) {
    if (!Object.hasOwn(keys, former) || Object.hasOwn(keys, current)) continue;
    keys[current] = keys[former];
    delete keys[former];
  }
  return keys;
}
