import type { RouteContext } from './context.ts';

/** Parts of the API that not every server has. Clients can read the list in `GET /v1`, for example to hide what does not work. */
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
