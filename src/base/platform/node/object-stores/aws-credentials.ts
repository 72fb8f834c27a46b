import fs from 'node:fs';
import { decodeText } from '#text';
import { InFlight, shortText } from '#util';
import { ignoreError } from '../../background.ts';
import type { Clock } from '../../clock.ts';
import { ObjectStoreError } from '../../object-store.ts';
import { errorCode } from '../disk-error.ts';
import { fetchText, type TextRequest } from '../fetch-text.ts';
import { type Profile, readProfile } from './aws-profile.ts';
import type { Environment } from './options.ts';
import { awsHost } from './s3-address.ts';
import { textOf } from './xml.ts';

/** How long before their expiry credentials are refreshed. AWS provides new credentials for a role at least five minutes in advance. */
const refreshBeforeExpiryMs = 300_000;
/** Interval at which credential files are read again, and at which a failed refresh is retried. */
const refreshIntervalMs = 30_000;
const requestTimeoutMs = 10_000;
/** Timeout for the EC2 instance metadata service. It is short, because the service never responds outside EC2. */
const instanceTimeoutMs = 1500;
const unsupportedSettings = ['role_arn', 'credential_process', 'sso_session', 'sso_start_url'];

export interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken: string | undefined;
  /** Wall-clock time at which the credentials expire; undefined if unknown. */
  readonly expiresAtMs: number | undefined;
  /** The source of the credentials, for messages. */
  readonly source: string;
}

/**
 * Finds credentials in the same places as AWS's tools: environment variables, the shared files, a web identity, the container's role or the
 * instance's role. Refreshes the credentials in the background before they expire.
 */
export class AwsCredentials {
  readonly #environment: Environment;
  readonly #region: string;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #loading = new InFlight<Credentials>();
  #current: Credentials | undefined;
  #refreshAtMs = 0;
  #isInstance = false;

  constructor(environment: Environment, region: string, clock: Pick<Clock, 'now'>) {
    this.#environment = environment;
    this.#region = region;
    this.#clock = clock;
  }

  /** @throws ObjectStoreError */
  async get(): Promise<Credentials> {
    const current = this.#current;
    const now = this.#clock.now();
    if (current === undefined || now >= (current.expiresAtMs ?? Number.POSITIVE_INFINITY)) return this.#refresh();
    if (now >= this.#refreshAtMs) this.#refresh().catch(ignoreError);
    return current;
  }

  /** Discards the cached credentials, so that the next request loads them again. Call this if the object store has rejected them. */
  forget(): void {
    this.#current = undefined;
  }

  #refresh(): Promise<Credentials> {
    return this.#loading.join(async () => {
      this.#refreshAtMs = this.#clock.now() + refreshIntervalMs;
      const found = await this.#load();
      this.#refreshAtMs = Math.max(this.#refreshAtMs, (found.expiresAtMs ?? 0) - refreshBeforeExpiryMs);
      this.#current = found;
      return found;
    });
  }

  async #load(): Promise<Credentials> {
    const environment = this.#environment;
    const { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret, AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile } = environment;
    if (id || secret) return toCredentials('AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY', id, secret, environment['AWS_SESSION_TOKEN']);
    const fromProfile = await this.#loadFromProfile(await readProfile(environment));
    if (fromProfile !== undefined) return fromProfile;
    if (tokenFile) return this.#assumeRole(tokenFile, environment['AWS_ROLE_ARN'], environment['AWS_ROLE_SESSION_NAME']);
    const path = environment['AWS_CONTAINER_CREDENTIALS_RELATIVE_URI'];
    const containerUrl = path ? `http://169.254.170.2${path}` : environment['AWS_CONTAINER_CREDENTIALS_FULL_URI'];
    return containerUrl ? this.#loadFromContainer(containerUrl) : this.#loadFromInstance();
  }

  async #loadFromProfile(profile: Profile): Promise<Credentials | undefined> {
    const source = `the profile ${this.#environment['AWS_PROFILE'] || 'default'}`;
    const tokenFile = profile.get('web_identity_token_file');
    if (tokenFile !== undefined) return this.#assumeRole(tokenFile, profile.get('role_arn'), profile.get('role_session_name'));
    // Reject unsupported settings. Falling back to the next source would silently use a different identity than the user has chosen.
    const unsupported = unsupportedSettings.find((name) => profile.has(name));
    if (unsupported !== undefined)
      throw new ObjectStoreError(
        'refused',
        `${source} uses ${unsupported}, which is not supported. Set the variables that \`aws configure export-credentials --format env\` prints`,
      );
    if (!profile.has('aws_access_key_id')) return undefined;
    return toCredentials(source, profile.get('aws_access_key_id'), profile.get('aws_secret_access_key'), profile.get('aws_session_token'));
  }

  async #assumeRole(tokenFile: string, role: string | undefined, sessionName: string | undefined): Promise<Credentials> {
    if (!role) throw new ObjectStoreError('refused', 'a web identity needs a role. Set AWS_ROLE_ARN');
    const source = `the web identity for ${role}`;
    const body = new URLSearchParams({
      Action: 'AssumeRoleWithWebIdentity',
      Version: '2011-06-15',
      RoleArn: role,
      RoleSessionName: sessionName || 'kafka-lite-cluster',
      WebIdentityToken: await readToken(tokenFile),
    }).toString();
    const { AWS_ENDPOINT_URL_STS: ofService, AWS_ENDPOINT_URL: ofAll } = this.#environment;
    const url = ofService || ofAll || `https://${awsHost('sts', this.#region)}`;
    const xml = await request(source, url, { method: 'POST', headers: { 'content-type': 'application/x-www-form-urlencoded' }, body });
    return toRoleCredentials(source, ...['AccessKeyId', 'SecretAccessKey', 'SessionToken', 'Expiration'].map((name) => textOf(xml, name)));
  }

  async #loadFromContainer(url: string): Promise<Credentials> {
    const source = "the container's role";
    const tokenFile = this.#environment['AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE'];
    const token = tokenFile ? await readToken(tokenFile) : this.#environment['AWS_CONTAINER_AUTHORIZATION_TOKEN']?.trim();
    return parseRoleCredentials(source, await request(source, url, { headers: token ? { authorization: token } : {} }));
  }

  /** Uses IMDSv2, which every instance supports. */
  async #loadFromInstance(): Promise<Credentials> {
    const source = "the instance's role";
    const missing = (cause?: unknown) =>
      new ObjectStoreError(
        'refused',
        'there are no credentials. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY or AWS_PROFILE, or give this machine a role',
        { cause },
      );
    if (this.#environment['AWS_EC2_METADATA_DISABLED']?.toLowerCase() === 'true') throw missing();
    const base = `${(this.#environment['AWS_EC2_METADATA_SERVICE_ENDPOINT'] || 'http://169.254.169.254').replace(/\/+$/, '')}/latest`;
    const token = await request(source, `${base}/api/token`, {
      method: 'PUT',
      headers: { 'x-aws-ec2-metadata-token-ttl-seconds': '60' },
      timeoutMs: this.#isInstance ? requestTimeoutMs : instanceTimeoutMs,
    }).catch((error: unknown) => {
      throw this.#isInstance ? error : missing(error);
    });
    this.#isInstance = true;
    const options = { headers: { 'x-aws-ec2-metadata-token': token.trim() } };
    const roles = `${base}/meta-data/iam/security-credentials/`;
    const role = await request(source, roles, options).catch((error: ObjectStoreError) => {
      throw error.failure === 'refused' ? missing(error) : error;
    });
    return parseRoleCredentials(source, await request(source, roles + role.trim(), options));
  }
}

/** Reads a token from its file. The token is not cached, because Kubernetes replaces the file. */
async function readToken(path: string): Promise<string> {
  try {
    return decodeText(await fs.promises.readFile(path), path).trim();
  } catch (error) {
    throw new ObjectStoreError('refused', `cannot read the token file ${path} (${errorCode(error) ?? (error as Error).message})`, {
      cause: error,
    });
  }
}

async function request(source: string, url: string, options: Omit<TextRequest, 'timeoutMs'> & { timeoutMs?: number }): Promise<string> {
  const what = `could not get the credentials of ${source}`;
  const target = URL.parse(url);
  // Validate the URL and headers before calling fetch. The error messages of fetch would reveal a password in the URL, or the value of an
  // invalid header.
  if (target === null || target.username || target.password || !Object.values(options.headers).every(isPrintable))
    throw new ObjectStoreError('refused', `${what}: its URL or its token is invalid`);
  const { status, text } = await fetchText(target, { timeoutMs: requestTimeoutMs, redirect: 'manual', ...options }).catch(
    (error: Error) => {
      throw new ObjectStoreError('unavailable', `${what}: ${error.message}`, { cause: error });
    },
  );
  if (status === 200) return text;
  const [code = '', message] = [textOf(text, 'Code'), textOf(text, 'Message')];
  const isTransient = status >= 500 || status === 429 || /^(Throttling|IDPCommunicationError)/.test(code);
  const reason = `${target.host} has responded with ${status} ${code}`.trim() + (message ? ` (${shortText(message)})` : '');
  throw new ObjectStoreError(isTransient ? 'unavailable' : 'refused', `${what}: ${reason}`);
}

function parseRoleCredentials(source: string, json: string): Credentials {
  try {
    const { AccessKeyId, SecretAccessKey, Token, Expiration } = JSON.parse(json);
    return toRoleCredentials(source, AccessKeyId, SecretAccessKey, Token, Expiration);
  } catch {
    // Do not pass on the syntax error, because it quotes the text, which may be a secret.
    throw new ObjectStoreError('unavailable', `the response for ${source} has no credentials`);
  }
}

function toRoleCredentials(source: string, ...[id, secret, token, expiration]: (string | undefined)[]): Credentials {
  if (!id || !secret) throw new ObjectStoreError('unavailable', `the response for ${source} has no credentials`);
  return { ...toCredentials(source, id, secret, token), expiresAtMs: Date.parse(expiration ?? '') || undefined };
}

/** Trims the values, because a Kubernetes Secret often ends with a line break. */
function toCredentials(source: string, ...values: (string | undefined)[]): Credentials {
  const [accessKeyId, secretAccessKey, sessionToken] = values.map((value) => value?.trim() || undefined);
  if (accessKeyId === undefined || secretAccessKey === undefined)
    throw new ObjectStoreError('refused', `the ${accessKeyId === undefined ? 'key id' : 'secret'} is missing in ${source}`);
  if (!isPrintable(accessKeyId + (sessionToken ?? ''))) throw new ObjectStoreError('refused', `there are invalid characters in ${source}`);
  return { accessKeyId, secretAccessKey, sessionToken, expiresAtMs: undefined, source };
}

function isPrintable(text: string): boolean {
  return /^[ -~]*$/.test(text);
}
