import { ifFound, RegistryError, type SchemaRegistry, versionKey } from '#schemas';
import { type ImportPlan, referencedKeys, type Scope } from './import-plan.ts';

export interface ImportResult {
  /** Numbers of copied versions, soft deletions, configs and modes. */
  copied: number;
  deleted: number;
  configs: number;
  modes: number;
  /** A sentence for each version or config that the target has rejected. */
  readonly rejected: string[];
}

interface ImportControl {
  /** Whether the import must stop. Called before each change. */
  isStopped(): boolean;
  onProgress(done: number): void;
  /** Called if a subject, a context or the whole registry could not be switched back from IMPORT mode. */
  onModeNotRestored(scope: Scope, error: RegistryError): void;
}

/** Counts the changes in an import plan. `onProgress` reports this number as its total. */
export function countChanges({ missing, deletions, configs }: ImportPlan): number {
  return missing.length + deletions.length + configs.size;
}

/**
 * Writes the changes of an import plan to the target registry. Restores the registry's modes afterwards, even after a failure. If one
 * schema is rejected, the other schemas are still copied.
 * @throws RegistryError if the target is unavailable, or denies access
 */
export async function applyImport(target: SchemaRegistry, plan: ImportPlan, control: ImportControl): Promise<ImportResult> {
  const result: ImportResult = { copied: 0, deleted: 0, configs: 0, modes: 0, rejected: [] };
  const failed = new Set<string>();
  let done = 0;
  const change = async (name: string, counter: 'copied' | 'deleted' | 'configs', write: () => Promise<unknown>) => {
    if (control.isStopped()) return;
    try {
      await write();
      result[counter]++;
    } catch (error) {
      if (!(error instanceof RegistryError) || ![404, 409, 422].includes(error.status)) throw error;
      failed.add(name);
      result.rejected.push(`${name}: ${error.message}`);
    }
    control.onProgress(++done);
  };
  const entered: Scope[] = [];
  try {
    for (const scope of plan.importScopes.keys()) {
      if (control.isStopped()) break;
      // Remember the scope before sending the request, because a request without a response may still have taken effect.
      entered.push(scope);
      // Pass `force`. Without it, a registry would reject IMPORT mode, or would drop its soft-deleted versions.
      await target.setMode(scope, 'IMPORT', { force: true }).catch((error: unknown) => {
        if (error instanceof RegistryError && error.status < 500) entered.pop();
        throw error;
      });
    }
    for (const version of plan.missing)
      await change(versionKey(version), 'copied', async () => {
        const reference = referencedKeys(version).find((key) => failed.has(key));
        if (reference !== undefined) throw new RegistryError('INVALID_SCHEMA', `It references ${reference}, which was not copied.`);
        const stored = await target.register(version.subject, version, { normalize: false });
        if (stored.id !== version.id || stored.version !== version.version)
          throw new RegistryError('ID_MISMATCH', `The registry has the same schema as version ${stored.version}, with id ${stored.id}.`);
      });
    for (const version of plan.deletions.filter((each) => !failed.has(versionKey(each))))
      await change(versionKey(version), 'deleted', () => target.deleteVersion(version.subject, version.version));
    // Copy the configs last, because an alias or default metadata in a config would affect the schemas that are imported afterwards.
    for (const [scope, config] of plan.configs)
      await change(`the config of ${scope ?? 'the registry'}`, 'configs', () => target.updateConfig(scope, config));
  } finally {
    for (const scope of entered.reverse()) {
      const mode = plan.importScopes.get(scope) ?? (scope === undefined ? 'READWRITE' : undefined);
      await (mode === undefined ? ifFound(target.deleteMode(scope)) : target.setMode(scope, mode)).catch((error: RegistryError) =>
        control.onModeNotRestored(scope, error),
      );
    }
  }
  for (const [scope, mode] of plan.modes) {
    if (control.isStopped()) break;
    await target.setMode(scope, mode);
    result.modes++;
  }
  return result;
}
