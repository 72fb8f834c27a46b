/** The step `[*]` of a path. */
export const allElements = Symbol('all elements');

/** A step of a JSON path: the name of a property, the index of an element, or all elements. */
export type JsonStep = string | number | typeof allElements;

/** A step of a path: `.name`, `['any name']`, `[0]` or `[*]`. */
const stepPattern = /\.([^.[\]=!<>~\s'"]+)|\[(?:(\d{1,9})|(\*)|'([^']*)'|"([^"]*)")\]/y;

/** Parses a path such as `$.items[0].price` at the start of a text. Returns undefined if the text does not start with `$`. */
export function parseJsonPath(text: string): { readonly path: JsonStep[]; readonly rest: string } | undefined {
  if (!text.startsWith('$')) return undefined;
  const path: JsonStep[] = [];
  for (let at = 1; ; at = stepPattern.lastIndex) {
    stepPattern.lastIndex = at;
    const step = stepPattern.exec(text);
    if (step === null) return { path, rest: text.slice(at) };
    const [, name, index, all, quoted, doubleQuoted] = step;
    path.push(index !== undefined ? Number(index) : all !== undefined ? allElements : (name ?? quoted ?? doubleQuoted)!);
  }
}

/** Formats a path for {@link parseJsonPath}. Returns undefined if a name has both kinds of quotes, because paths have no escapes. */
export function formatJsonPath(path: readonly JsonStep[]): string | undefined {
  const steps = path.map((step) => {
    if (typeof step !== 'string') return `[${step === allElements ? '*' : step}]`;
    if (/^[^.[\]=!<>~\s'"]+$/.test(step)) return `.${step}`;
    return !step.includes("'") ? `['${step}']` : step.includes('"') ? undefined : `["${step}"]`;
  });
  return steps.includes(undefined) ? undefined : `$${steps.join('')}`;
}
