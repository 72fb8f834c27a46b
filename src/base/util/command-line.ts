/** Quotes a word if the shell requires it, for a command that the user can copy. */
export function quoteForShell(word: string, system: NodeJS.Platform = process.platform): string {
  if (system !== 'win32') return /^[\w@%+=:,./[\]-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
  if (/^[\w+=:./\\~-]+$/.test(word)) return word;
  // Use double quotes, which both cmd.exe and PowerShell understand. Use single quotes if the word has characters that are special in
  // PowerShell, because PowerShell is the default shell.
  return /["$`]/.test(word) ? `'${word.replaceAll("'", "''")}'` : `"${word}"`;
}

type Value = string | number | bigint;

/**
 * Template tag that formats a command of this program, for messages that suggest the command to the user. Quotes the values for the shell,
 * and puts names with a leading dash after `--`. If a value is a list, its argument or flag is repeated for each element. Write flags as
 * `--flag=VALUE`. For an unknown value, write a placeholder in capitals, and never invent a value. The CLI adds the user's connection flags
 * when it prints the command.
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

/**
 * Quotes a value for the shell. Also quotes a name such as `orders.`, because its last character would look like punctuation of the
 * surrounding message.
 */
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
