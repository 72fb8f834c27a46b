import fs from 'node:fs';
import { join } from 'node:path';
import { decodeText, InvalidTextError } from '#text';
import { ObjectStoreError } from '../../object-store.ts';
import { errorCode } from '../disk-error.ts';
import type { Environment } from './options.ts';

/** The settings of an AWS profile, by name. A nested setting has a name such as `s3.endpoint_url`. */
export type Profile = ReadonlyMap<string, string>;

/**
 * Reads the profile of AWS_PROFILE from ~/.aws/config and ~/.aws/credentials, including its `services` section.
 * @throws ObjectStoreError if a variable names a profile or a file that cannot be used
 */
export async function readProfile(environment: Environment): Promise<Profile> {
  const name = environment['AWS_PROFILE'] || 'default';
  const config = await readSections(environment, 'AWS_CONFIG_FILE', 'config');
  const credentials = await readSections(environment, 'AWS_SHARED_CREDENTIALS_FILE', 'credentials');
  const sections = [name === 'default' ? config.get(name) : undefined, config.get(`profile ${name}`), credentials.get(name)];
  if (name !== 'default' && sections.every((section) => section === undefined))
    throw new ObjectStoreError('refused', `AWS_PROFILE=${name}: neither ~/.aws/config nor ~/.aws/credentials has this profile`);
  const profile = new Map(sections.flatMap((section) => [...(section ?? [])]));
  return new Map([...profile, ...(config.get(`services ${profile.get('services')}`) ?? [])]);
}

async function readSections(environment: Environment, variable: string, fileName: string): Promise<Map<string, Profile>> {
  const home = environment['HOME'] || environment['USERPROFILE'];
  const path = environment[variable] || (home && join(home, '.aws', fileName));
  try {
    return parseSections(path ? decodeText(await fs.promises.readFile(path), path) : '');
  } catch (error) {
    if (error instanceof InvalidTextError) throw new ObjectStoreError('refused', error.message.slice(0, -1), { cause: error });
    // Ignore unreadable default files, because a service often has no access to its home directory.
    if (!environment[variable] || errorCode(error) === 'ENOENT') return new Map();
    throw new ObjectStoreError('refused', `${variable}=${path}: cannot read the file (${errorCode(error)})`, { cause: error });
  }
}

function parseSections(text: string): Map<string, Profile> {
  const sections = new Map<string, Map<string, string>>();
  let section: Map<string, string> | undefined;
  /** The last setting without a value, such as `s3 =`. The indented lines after it are its nested settings. */
  let parent: string | undefined;
  for (const line of text.split('\n')) {
    const content = line.replace(/(^|\s)[#;].*/, '').trim();
    const title = /^\[(.+)\]$/.exec(content)?.[1]?.trim().replace(/\s+/, ' ');
    const [, name, value] = /^([\w.-]+)\s*=\s*(.*)$/.exec(content) ?? [];
    if (title !== undefined) {
      section = sections.get(title) ?? new Map();
      sections.set(title, section);
      parent = undefined;
    } else if (name !== undefined && parent !== undefined && /^\s/.test(line)) {
      section?.set(`${parent}.${name}`, value!);
    } else if (name !== undefined) {
      parent = value ? undefined : name;
      if (value) section?.set(name.toLowerCase(), value);
    }
  }
  return sections;
}
