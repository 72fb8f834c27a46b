/**
 * The registry's configs and modes. Each is looked up in the subject, then in the subject's context, and then in the context `.__GLOBAL`.
 */
import type { Steps } from '#util';
import { RegistryError } from '../model/errors.ts';
import { subjectOfReference } from '../model/references.ts';
import type { CompatibilityLevel, ConfigChange, Mode, RegistryConfig, RegistryOptions } from '../model/registry.ts';
import { qualifySubject, splitSubject } from '../model/subjects.ts';
import { explainInvalidRuleSet, isSameContent } from './content.ts';
import type { Decision } from './decision.ts';
import { findReferrers } from './queries.ts';
import { tidyConfig } from './records.ts';
import type { RegistryState } from './state.ts';

const globalScope = ':.__GLOBAL:';
const maxSubjectLength = 1000;

/** Returns the canonical spelling of a subject: `:.:orders` becomes `orders`. The default context itself becomes the empty string. */
export function scopeOf(subject: string | undefined): string {
  const { context, name } = splitSubject(subject ?? '');
  return qualifySubject(context, name);
}

/** Resolves the subject of a request, following its alias. */
export function resolveSubject(state: RegistryState, requested: string, { resolvedSubject }: RegistryOptions = {}): string {
  if (resolvedSubject !== undefined) return resolvedSubject;
  const subject = scopeOf(requested);
  const alias = state.configs.get(subject)?.alias;
  return alias === undefined || isContext(subject) ? subject : subjectOfReference(alias, subject);
}

/** @throws RegistryError INVALID_SUBJECT if schemas cannot be registered under this name */
export function checkSubject(subject: string): void {
  checkScope(subject);
  const { name } = splitSubject(subject);
  if (['', '*', '__GLOBAL', '__EMPTY'].includes(name) || subject.startsWith(globalScope) || subject.startsWith(':*:'))
    throw new RegistryError('INVALID_SUBJECT', `The subject name '${subject}' is reserved. Use a name such as orders-value.`);
}

function checkScope(scope: string): void {
  if (scope.length > maxSubjectLength)
    throw new RegistryError('INVALID_SUBJECT', `A subject name can have at most ${maxSubjectLength} characters, not ${scope.length}.`);
  if (/\p{Cc}/u.test(scope) || !scope.isWellFormed())
    throw new RegistryError('INVALID_SUBJECT', `The subject name ${JSON.stringify(scope)} contains a control character.`);
}

function isContext(scope: string): boolean {
  return splitSubject(scope).name === '';
}

/** The scopes whose settings apply, the most specific one first. */
function scopesOf(scope: string): string[] {
  return [scope, qualifySubject(splitSubject(scope).context, ''), globalScope];
}

/** Returns the config that applies to a subject or context. Each field comes from the most specific scope that sets it. */
export function effectiveConfig(state: RegistryState, scope: string): RegistryConfig & { compatibilityLevel: CompatibilityLevel } {
  const configs = scopesOf(scope).map((each) => state.configs.get(each));
  return Object.assign({ compatibilityLevel: 'BACKWARD' }, ...configs.reverse());
}

export function effectiveMode(state: RegistryState, scope: string): Mode {
  const modes = scopesOf(scope).flatMap((each) => state.modes.get(each) ?? []);
  return modes.includes('READONLY_OVERRIDE') ? 'READONLY_OVERRIDE' : (modes[0] ?? 'READWRITE');
}

/** @throws RegistryError OPERATION_NOT_PERMITTED */
export function checkWritable(state: RegistryState, scope: string): void {
  const mode = effectiveMode(state, scope);
  if (mode === 'READONLY' || mode === 'READONLY_OVERRIDE')
    throw new RegistryError('OPERATION_NOT_PERMITTED', `${describe(scope)} is in read-only mode. Set its mode to READWRITE first.`);
}

export function getConfig(state: RegistryState, scope: string, { defaultToGlobal }: RegistryOptions): RegistryConfig {
  if (defaultToGlobal || scope === '') return effectiveConfig(state, scope);
  return { compatibilityLevel: effectiveConfig(state, scope).compatibilityLevel, ...ownConfig(state, scope) };
}

export function getMode(state: RegistryState, scope: string, { defaultToGlobal }: RegistryOptions): Mode {
  return defaultToGlobal || scope === '' ? effectiveMode(state, scope) : ownMode(state, scope);
}

export function* updateConfig(state: RegistryState, scope: string, change: ConfigChange): Steps<Decision<void>> {
  checkScope(scope);
  checkWritable(state, scope);
  checkRuleSets(change.defaultRuleSet ?? undefined, change.overrideRuleSet ?? undefined);
  if (change.alias && !isContext(scope)) yield* checkAlias(state, scope, subjectOfReference(change.alias, scope));
  const given = Object.entries(change).filter(([, value]) => value !== undefined);
  const old = state.configs.get(scope);
  const value = tidyConfig({ ...old, ...Object.fromEntries(given) });
  return { records: JSON.stringify(value) === JSON.stringify(old) ? [] : [{ type: 'CONFIG', subject: scope, value }], result: undefined };
}

/**
 * Checks that a new alias does not make an existing reference resolve to a different schema. Clients follow aliases when they resolve
 * references.
 */
function* checkAlias(state: RegistryState, subject: string, target: string): Steps<void> {
  const changed = state.versionsOf(subject, true).filter(({ version, schema }) => {
    const other = state.version(target, version)?.schema;
    return other === undefined || !isSameContent(other.content, schema.content);
  });
  const [referrer] = yield* findReferrers(
    state,
    subject,
    changed.map(({ version }) => version),
  );
  if (referrer !== undefined)
    throw new RegistryError(
      'REFERENCE_EXISTS',
      `The schema with id ${referrer.schema.id} references subject '${subject}', and '${target}' has other versions. Copy them to it first.`,
    );
}

export function deleteConfig(state: RegistryState, scope: string): Decision<RegistryConfig> {
  checkWritable(state, scope);
  const result = getConfig(state, scope, {});
  return { records: state.configs.has(scope) ? [{ type: 'CONFIG', subject: scope, value: null }] : [], result };
}

/**
 * Sets the mode of a subject or context. Unlike Confluent's registry, this keeps soft-deleted versions when the mode IMPORT begins, because
 * records may still contain their schema ids.
 */
export function setMode(state: RegistryState, scope: string, mode: Mode, { force }: RegistryOptions): Decision<void> {
  checkScope(scope);
  if (mode === 'IMPORT' && !force && effectiveMode(state, scope) !== 'IMPORT') {
    const used = state.subjectsIn(scope).find((subject) => state.versionsOf(subject).length > 0);
    if (used !== undefined)
      throw new RegistryError(
        'OPERATION_NOT_PERMITTED',
        `Cannot import since subject '${used}' has schemas. Add force=true to import anyway.`,
      );
  }
  return { records: state.modes.get(scope) === mode ? [] : [{ type: 'MODE', subject: scope, value: mode }], result: undefined };
}

export function deleteMode(state: RegistryState, scope: string): Decision<Mode> {
  const result = getMode(state, scope, {});
  return { records: state.modes.has(scope) ? [{ type: 'MODE', subject: scope, value: null }] : [], result };
}

/** @throws RegistryError INVALID_RULE_SET */
export function checkRuleSets(...ruleSets: RegistryConfig['defaultRuleSet'][]): void {
  const mistake = ruleSets.map(explainInvalidRuleSet).find(Boolean);
  if (mistake !== undefined) throw new RegistryError('INVALID_RULE_SET', mistake);
}

function ownConfig(state: RegistryState, scope: string): RegistryConfig {
  const config = state.configs.get(scope);
  if (config === undefined)
    throw new RegistryError('CONFIG_NOT_FOUND', `Subject '${scope}' does not have subject-level compatibility configured`);
  return config;
}

function ownMode(state: RegistryState, scope: string): Mode {
  const mode = state.modes.get(scope);
  if (mode === undefined) throw new RegistryError('MODE_NOT_FOUND', `Subject '${scope}' does not have subject-level mode configured`);
  return mode;
}

function describe(scope: string): string {
  return scope === '' ? 'The registry' : `${isContext(scope) ? 'Context' : 'Subject'} '${scope}'`;
}
