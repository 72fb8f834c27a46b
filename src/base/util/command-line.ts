/** Quotes a word for a command that the user can copy, unless it needs no quotes. */
export function quoteForShell(word: string, system: NodeJS.Platform = process.platform): string {
  if (system !== 'win32') return /^[\w@%+=:,./[\]-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
  if (/^[\w+=:./\\~-]+$/.test(word)) return word;
  // cmd.exe and PowerShell both understand double quotes. PowerShell, the default shell, needs single quotes for its special characters.
  return /["$`]/.test(word) ? `'${word.replaceAll("'", "''")}'` : `"${word}"`;
}

type Value = string | number | bigint;

/**
 * Template tag for a suggested command of this program. Quotes the values for the shell, and puts names with a leading dash after `--`.
 * A list repeats its argument or flag. Write flags as `--flag=VALUE`, and unknown values in capitals: never invent one.
 * The CLI adds the user's connection flags when it prints the command.
 */
export function commandLine(texts: TemplateStringsArray, ...values: readonly (Value | readonly Value[])[]): string {
  const remaining = values.map((value) => [value].flat().map((each) => quoteValue(String(each))));
  const templates = texts.join('\0').split(' ');
  const words = templates.flatMap((template) => {
    const [start, ...ends] = template.split('\0');
    let filled = [start!];
    for (const end of ends) filled = remaining.shift()!.flatMap((value) => filled.map((text) => text + value + end));
    return filled.map((text) => ({ text, isFlag: template.startsWith('-') }));
  });
  const dashedAt = words.findIndex(({ text, isFlag }) => !isFlag && /^['"]?-/.test(text));
  if (dashedAt >= 0) {
    const rest = words.splice(dashedAt);
    words.push(...rest.filter(({ isFlag }) => isFlag), { text: '--', isFlag: true }, ...rest.filter(({ isFlag }) => !isFlag));
  }
  return ['kafka-lite-cluster', ...words.map(({ text }) => text)].join(' ');
}

/** Also quotes a name such as `orders.`, whose last character would look like punctuation of the message. */
function quoteValue(value: string): string {
  const quoted = quoteForShell(value);
  return /[.,]$/.test(quoted) ? `"${quoted}"` : quoted;
}

/** Replaces the secret in an argument with a placeholder: the value of a setting such as `ssl.key.password`, or the login of a URL. */
export function hideSecret(arg: string): string {
  return arg
    .replace(/((?:password|secret|jaas\.config|\.key|token|SCRAM-SHA-\d+)=).*/is, '$1SECRET')
    .replace(/:\/\/.*@/s, '://USER:PASSWORD@')
    .replace(/^[^=:/]+:(?!\/\/).*@/s, 'USER:PASSWORD@');
}
