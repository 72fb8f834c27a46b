/** A login module in Kafka's setting `sasl.jaas.config`. */
export interface JaasConfig {
  /** Class name of the login module. */
  readonly module: string;
  readonly options: ReadonlyMap<string, string>;
}

const entryPattern = /^\s*([\w.$]+)\s+(?:required|requisite|sufficient|optional)\b((?:[^"';]|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*')*);\s*$/is;
const optionPattern = /\s*([^\s="';]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|([^\s"';]+))/gsy;
const invalidFile = 'not a JAAS file. Use: KafkaServer { LOGIN_MODULE required name="value"; };';

/**
 * Parses Kafka's JAAS format: `org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";`
 * @throws Error without the text of the setting, because it contains passwords
 */
export function parseJaasConfig(text: string): JaasConfig {
  const [, module, rest = ''] = entryPattern.exec(text) ?? [];
  const options = new Map<string, string>();
  let end = 0;
  for (const match of rest.matchAll(optionPattern)) {
    const [whole, name, double, single, plain] = match;
    checkCase(name!, ['username', 'password']);
    options.set(name!, plain ?? (double ?? single!).replace(/\\(.)/gs, '$1'));
    end = match.index + whole.length;
  }
  if (module === undefined || rest.slice(end).trim() !== '')
    throw new Error('not a JAAS configuration. Use: LOGIN_MODULE required name="value" name="value";');
  return { module, options };
}

/**
 * Parses a JAAS file, which has named sections of login modules: `KafkaServer { MODULE required name="value"; };`
 * @throws Error without the text of the file, because it contains passwords
 */
export function parseJaasFile(text: string): Map<string, JaasConfig[]> {
  const sections = new Map<string, JaasConfig[]>();
  let section: JaasConfig[] | undefined;
  let pending = '';
  for (const [token] of text.matchAll(/"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|\/\/[^\n]*|\/\*.*?\*\/|./gs)) {
    if (/^\/[/*]/.test(token)) pending += ' ';
    else if (!/^[{};]$/.test(token)) pending += token;
    else {
      const isEmpty = pending.trim() === '';
      if (token === '{' && section === undefined) sections.set(pending.trim().replace(/^"(.*)"$/, '$1'), (section = []));
      else if (token === ';' && section !== undefined && !isEmpty) section.push(parseJaasConfig(`${pending};`));
      else if (token === '{' || !isEmpty) throw new Error(invalidFile);
      else if (token === '}') section = undefined;
      pending = '';
    }
  }
  if (section !== undefined || pending.trim() !== '') throw new Error(invalidFile);
  for (const name of sections.keys()) checkCase(name, ['KafkaServer', 'KafkaClient']);
  return sections;
}

/** Refuses a known name in another letter case, because it would be ignored. @throws Error */
function checkCase(name: string, known: readonly string[]): void {
  const meant = known.find((each) => each !== name && each.toLowerCase() === name.toLowerCase());
  if (meant !== undefined) throw new Error(`${name} has the wrong letter case. Write ${meant}`);
}
