import type { RouteContext } from './context.ts';

/**
 * Optional parts of the API, which not every server has. `GET /v1` lists the features of a server, so that a client can hide unavailable
 * functions, for example.
 */
export const features = ['compareAndAppend', 'login', 'activity', 'faults', 'schemas', 'goals'] as const;
export type Feature = (typeof features)[number];

export function featuresOf({
  broker,
  acceptsLogins,
  controls,
  registries,
}: Pick<RouteContext, 'broker' | 'acceptsLogins' | 'controls' | 'registries'>): Feature[] {
  const available: Readonly<Record<Feature, boolean>> = {
    compareAndAppend: broker !== undefined,
    login: acceptsLogins,
    activity: broker !== undefined,
    faults: controls !== undefined,
    schemas: registries.isAvailable,
    goals: broker !== undefined,
  };
  return features.filter((name) => available[name]);
}
