import type { Clock, Disk, DiskFile, Logger } from '#platform';
import { type Principal, RepeatLimiter } from '#transport';
import { networkOf } from './ip-address.ts';
import type { DecidingRule, Denial } from './standard-authorizer.ts';

/** A client, as audit lines name it. */
export interface AuditedClient {
  readonly principal: Principal;
  /** IP address; undefined for requests of this broker to itself. */
  readonly host: string | undefined;
}

/** Field of all audit lines. */
const marker = { log: 'audit' } as const;
/** The same denial is logged at most once per second, because clients retry denied requests. */
const denialIntervalMs = 1_000;
const maxRememberedDenials = 10_000;
/**
 * Maximum number of lines per second about the denials of a user, and about the failed logins from a network. Clients choose the names in
 * these lines, and could otherwise fill the disk.
 */
const maxDenialsPerSecond = 100;
const maxFailedLoginsPerSecond = 10;
/** Maximum length of a name from a client. Longer names are truncated. A topic name has at most 249 characters. */
const maxNameLength = 250;

/**
 * Logs who logged in, who was denied access, and who changed the security of the cluster. The lines have the field `log: audit`. They never
 * contain passwords, keys, tokens or config values.
 */
export class AuditLog {
  readonly #log: Logger;
  readonly #clock: Clock;
  readonly #file: DiskFile | undefined;
  readonly #denials = new RepeatLimiter({ intervalMs: denialIntervalMs, maxKeys: maxRememberedDenials });
  readonly #denialLines = new LineBudget(maxDenialsPerSecond);
  readonly #failedLoginLines = new LineBudget(maxFailedLoginsPerSecond);

  /** @param options.path file for the lines; undefined or empty for the log of the broker, which suppresses similar lines */
  constructor({ log, clock, disk, path }: { log: Logger; clock: Clock; disk: Disk; path?: string | null }) {
    this.#log = log.child(marker);
    this.#clock = clock;
    this.#file = path ? disk.open(path, 'append-or-create') : undefined;
  }

  login(client: AuditedClient, mechanism: string): void {
    this.#write('info', { event: 'login', ...fieldsOf(client), mechanism }, `${nameOf(client)} logged in`);
  }

  /** @param user the name that the client claims, if it sent one */
  failedLogin({ user, host, mechanism, reason }: { user?: string; host: string; mechanism: string; reason: string }): void {
    const omitted = this.#failedLoginLines.take(networkOf(host), this.#clock.monotonic());
    if (omitted === undefined) return;
    const fields = { event: 'failed-login', user: user && shorten(user), host, mechanism, reason: shorten(reason), ...omitted };
    this.#write('warn', fields, `login from ${host} failed: ${fields.reason}`);
  }

  /**
   * Logs that a new broker has used a join token.
   * @param tokenId the public part of the token, never its secret
   */
  join({ brokerId, host, tokenId }: { brokerId: number; host: string | undefined; tokenId: string }): void {
    this.#write('info', { event: 'join', brokerId, host, tokenId }, `broker ${brokerId} joined with token ${tokenId}`);
  }

  /** Logs a rejected attempt to join. It shares its limit with the failed logins from the same network. */
  failedJoin({ host, reason }: { host: string; reason: string }): void {
    const omitted = this.#failedLoginLines.take(networkOf(host), this.#clock.monotonic());
    if (omitted === undefined) return;
    this.#write(
      'warn',
      { event: 'failed-join', host, reason: shorten(reason), ...omitted },
      `join from ${host} failed: ${shorten(reason)}`,
    );
  }

  denial({ principal, host, operation, resourceType, resourceName: fullName, rule }: Denial): void {
    const client = { principal, host };
    const resourceName = shorten(fullName);
    const now = this.#clock.monotonic();
    // Check this first, because it is fast: a single request can contain 100,000 names.
    if (this.#denialLines.isUsedUp(nameOf(client), now)) return;
    const repeated = this.#denials.admit(`${nameOf(client)} ${resourceType} ${resourceName}`, now);
    if (repeated === undefined) return;
    const omitted = this.#denialLines.take(nameOf(client), now);
    if (omitted === undefined) return;
    this.#write(
      'info',
      { event: 'denial', ...fieldsOf(client), operation, resourceType, resourceName, rule: describeRule(rule), repeated, ...omitted },
      `${nameOf(client)} may not ${operation} ${resourceType} ${resourceName}`,
    );
  }

  /**
   * Logs changes to ACLs, users, quotas or configs that took effect, or that may have taken effect because the request timed out.
   * @param api the Kafka API that made the change
   * @param changes one text per change, without secrets
   */
  change(client: AuditedClient, api: string, changes: readonly string[]): void {
    this.#write(
      'info',
      { event: 'change', ...fieldsOf(client), api, changes },
      `${nameOf(client)} requested ${api}: ${changes.join('; ')}`,
    );
  }

  /** Logs changes that the controller has rejected. They did not take effect. */
  rejectedChange(client: AuditedClient, api: string, changes: readonly string[], reason: string): void {
    const error = shorten(reason);
    this.#write(
      'info',
      { event: 'rejected-change', ...fieldsOf(client), api, changes, error },
      `${api} of ${nameOf(client)} was rejected: ${error}`,
    );
  }

  #write(level: 'info' | 'warn', fields: object, message: string): void {
    const file = this.#file;
    if (file === undefined) {
      this.#log[level](fields, message);
      return;
    }
    const time = new Date(this.#clock.now()).toISOString();
    try {
      file.write([Buffer.from(`${JSON.stringify({ level, time, ...marker, ...fields, message })}\n`)], file.size);
    } catch (error) {
      this.#log.error({ ...fields, error: String(error) }, 'could not write to the audit log file');
    }
  }
}

/** Limits the number of lines per second and client. */
class LineBudget {
  readonly #maxPerSecond: number;
  readonly #clients = new Map<string, { readonly since: number; lines: number }>();

  constructor(maxPerSecond: number) {
    this.#maxPerSecond = maxPerSecond;
  }

  /** Whether the client gets no more lines in this second. If so, counts the line as omitted. */
  isUsedUp(client: string, now: number): boolean {
    const current = this.#clients.get(client);
    if (current === undefined || now - current.since >= 1_000 || current.lines < this.#maxPerSecond) return false;
    current.lines++;
    return true;
  }

  /** Returns undefined if a line must be omitted. Otherwise returns how many were omitted in the client's last second, if any. */
  take(client: string, now: number): { readonly omitted?: number } | undefined {
    const current = this.#clients.get(client);
    if (current !== undefined && now - current.since < 1_000) return ++current.lines <= this.#maxPerSecond ? {} : undefined;
    // Delete the client first, so that it moves to the end of the map. Eviction removes the client at the start of the map.
    this.#clients.delete(client);
    if (this.#clients.size >= maxRememberedDenials) this.#clients.delete(this.#clients.keys().next().value!);
    this.#clients.set(client, { since: now, lines: 1 });
    const omitted = (current?.lines ?? 0) - this.#maxPerSecond;
    return omitted > 0 ? { omitted } : {};
  }
}

/** Copies the start of a long text, so that the rest is not kept in memory. */
function shorten(text: string): string {
  return text.length <= maxNameLength ? text : Buffer.from(`${text.slice(0, maxNameLength)}...`).toString();
}

function nameOf({ principal }: AuditedClient): string {
  return `${principal.type}:${principal.name}`;
}

function fieldsOf(client: AuditedClient) {
  return { principal: nameOf(client), host: client.host };
}

function describeRule(rule: DecidingRule): string {
  if (typeof rule === 'string') return rule;
  return `${rule.permission} ${rule.principal} from ${rule.host}: ${rule.operation} on ${rule.patternType} ${rule.resourceName}`;
}
