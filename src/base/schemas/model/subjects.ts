/** Names of subjects. A subject in a context other than the default one has the form `:.context:name`. */

export const defaultContext = '.';

/**
 * Splits a subject into its context and its name. `name` is empty for the context itself, as in `:.staging:`. For the default context, the
 * returned name never starts with a context prefix, so {@link qualifySubject} restores the same subject.
 */
export function splitSubject(given: string): { context: string; name: string } {
  const subject = given.replace(/^(?::\.:)+/, '');
  if (!subject.startsWith(':.')) return { context: defaultContext, name: subject };
  const end = subject.indexOf(':', 2);
  return end < 0 ? { context: subject.slice(1), name: '' } : { context: subject.slice(1, end), name: subject.slice(end + 1) };
}

export function qualifySubject(context: string, name: string): string {
  return context === defaultContext ? name : `:${context}:${name}`;
}

/** Parses the name of a context. Accepts the forms `name`, `.name` and `:.name:`. */
export function parseContext(text: string): string {
  return `.${text.replace(/^:?\.?/, '').replace(/:$/, '')}`;
}

/** The topic config that names the context of a topic's schemas. Confluent has the same config. */
export const topicContextConfig = 'confluent.schema.validation.context.name';

/**
 * Returns the schema context that a topic config names.
 * @param setting the value of {@link topicContextConfig}
 */
export function contextOfSetting(setting: string | null | undefined): string {
  const name = setting?.trim() ?? 'default';
  return name === 'default' ? defaultContext : parseContext(name);
}

/** The compacted topic that contains the state of the registry. */
export const schemasTopic = '_schemas';
