/**
 * The folders of src/, by tier and layer. A folder may import only from earlier rows, which test/layers.test.ts checks.
 * A new folder also needs a line in docs/architecture.md. Outside products/, it must be in the `imports` of package.json.
 */
export const tiers = {
  base: [['util'], ['text'], ['platform', 'protocol'], ['transport', 'schemas'], ['client']],
  engine: [['storage'], ['raft'], ['metadata'], ['replication', 'coordinators', 'security', 'bucket'], ['broker']],
  products: [
    ['admin', 'stability'],
    ['init', 'container', 'migrate'],
    ['metrics', 'certificates'],
    ['http', 'explore'],
    ['embed', 'supervisor'],
    ['cli', 'console'],
  ],
};

/** Converts `storage/index.ts` to its path in src/, `engine/storage/index.ts`. Files directly in src/ have no tier. */
export function addTier(path: string): string {
  const folder = path.split('/')[0]!;
  const tier = Object.entries(tiers).find(([, layers]) => layers.flat().includes(folder))?.[0];
  return tier === undefined ? path : `${tier}/${path}`;
}

/** The inverse of {@link addTier}. Imports and the package's type declarations use such paths. */
export function removeTier(path: string): string {
  return path.slice(path.indexOf('/') + 1);
}
