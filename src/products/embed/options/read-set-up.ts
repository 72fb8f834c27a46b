import { fileURLToPath } from 'node:url';
import {
  type Description,
  explainUnusedAccess,
  InitError,
  type InitOptions,
  mergeDescriptions,
  type ReadContext,
  readDescription,
  readInitFile,
  verifyDescription,
} from '#init';
import { NodeDisk } from '#platform';
import { builtInTypeOf } from '#util';
import { OptionError } from '../arguments/option-error.ts';
import type { ClusterOptions } from './options.ts';

/** The initial state of a cluster, to which a reset returns. */
export interface SetUp {
  /** The initial content of the cluster. It includes users and ACLs only if the brokers enforce them. */
  readonly description: Description;
  /** The options of the cluster, merged with the settings, users and ACLs from the `init` option. */
  readonly options: ClusterOptions;
}

/** Combines the options `init`, `topics`, `schemas`, `config` and `security`. The last four override `init`. @throws OptionError */
export async function readSetUp(options: ClusterOptions, brokers: number): Promise<SetUp> {
  const { init, topics, schemas, config, security } = options;
  const context = { brokers, subjects: Object.keys(schemas ?? {}) };
  const file = typeof init === 'string' ? init : init !== undefined && isUrl(init) ? fileURLToPath(init.href) : undefined;
  const described =
    file === undefined
      ? readOptions(init, context, ['init'])
      : await readInitFile(file, contextOf(context)).catch((error: unknown) => Promise.reject(toOptionError(error)));
  const allUsers = [...described.users.map(({ name }) => name), ...Object.keys(security?.users ?? {})];
  const access = readOptions({ users: security?.users, acls: security?.acls }, { allUsers }, ['security']);
  const all = mergeDescriptions(await extendDescription(described, { topics, schemas }, brokers), access);
  const merged = { ...options, config: { ...Object.fromEntries(described.config), ...config } };
  if (security === undefined) {
    const unused = explainUnusedAccess(all, { checksPasswords: false, checksAcls: false }, 'Add security: {} to the options');
    return { description: { ...all, users: [], acls: [], notes: [...all.notes, ...unused] }, options: merged };
  }
  const users = Object.fromEntries(all.users.map(({ name, password }) => [name, password]));
  return {
    description: security.login === 'certificate' ? { ...all, users: [] } : all,
    options: { ...merged, security: { ...security, users, ...(all.acls.length > 0 && { acls: security.acls ?? [] }) } },
  };
}

/** Adds topics and schemas to a cluster description. They replace existing topics and schemas of the same name. @throws OptionError */
export async function extendDescription(
  base: Description,
  more: { readonly [Key in 'topics' | 'schemas']?: InitOptions[Key] | undefined },
  brokers: number,
): Promise<Description> {
  const all = mergeDescriptions(base, readOptions(more, { brokers, subjects: base.schemas.map(({ name }) => name) }));
  await verifyDescription(all).catch((error: unknown) => Promise.reject(toOptionError(error)));
  return all;
}

function isUrl(init: object | null): init is { readonly href: string } {
  return builtInTypeOf(init) === 'URL';
}

/** Validates options that have the keys of an init file. @throws OptionError */
export function readOptions(input: unknown, context: Partial<ReadContext> = {}, path: readonly string[] = []): Description {
  try {
    return readDescription(input, contextOf(context), path);
  } catch (error) {
    throw toOptionError(error);
  }
}

function contextOf(context: Partial<ReadContext>): ReadContext {
  return { disk: new NodeDisk(), environment: process.env, ...context };
}

/** Converts an InitError to an OptionError, so that users need to know only one class. Returns other errors unchanged. */
export function toOptionError(error: unknown): unknown {
  return error instanceof InitError ? new OptionError(error.message) : error;
}
