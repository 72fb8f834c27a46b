import type { AuditLine, AuditOutput, Clock } from '#platform';
import { networkOf } from '#platform';
import type { Principal } from '#transport';
import { shortText } from '#util';
import { DenialSummaries } from './denial-summaries.ts';
import type { DecidingRule, Denial } from './standard-authorizer.ts';

/** A client, as audit lines name it. */
export interface AuditedClient {
  readonly principal: Principal;
  /** IP address of the client. Undefined for requests that this broker sends to itself. */
  readonly host: string | undefined;
}

/** Maximum length of a name in a denial. Longer names are truncated. A topic name has at most 249 characters. */
const maxNameLength = 250;
/** Maximum length of the changes in one audit line. Further changes start a new line, because log collectors split or drop long lines. */
const maxChangesLength = 2_000;

/**
 * Logs who logged in, who joined the cluster, who changed the cluster, and who was denied access. The lines have the field `log: audit`.
 * They never contain passwords, keys, tokens or config values. Only denials are merged into summary lines when they repeat: see {@link
 * DenialSummaries}.
 */
export class AuditLog {
  readonly #clock: Clock;
  readonly #output: AuditOutput;
  readonly #fields: object;
  /** Denied requests and rejected changes, by user and network. */
  readonly #denials: DenialSummaries;
  /** Failed logins and joins, by network. Anybody can cause them, so they get fewer audit lines than denied requests. */
  readonly #failedLogins: DenialSummaries;

  /** @param options.fields fields of all lines, such as the id of the broker */
  constructor({ clock, output, fields = {} }: { clock: Clock; output: AuditOutput; fields?: object }) {
    this.#clock = clock;
    this.#output = output;
    this.#fields = fields;
    const writeOmitted = (event: string, what: string) => (client: string, omitted: number) =>
      this.#write('warn', { event, client, omitted }, `omitted ${omitted} ${what} ${client}`);
    this.#denials = new DenialSummaries({ clock, burst: 1_000, linesPerSecond: 10, writeOmitted: writeOmitted('denial', 'denials of') });
    this.#failedLogins = new DenialSummaries({
      clock,
      burst: 100,
      linesPerSecond: 1,
      writeOmitted: writeOmitted('failed-login', 'failed logins from'),
    });
  }

  login(client: AuditedClient, mechanism: string): void {
    this.#write('info', { event: 'login', ...fieldsOf(client), mechanism }, `${nameOf(client)} logged in`);
  }

  /** @param user the user name that the client has sent, if any */
  failedLogin({ user, host, mechanism, reason }: { user?: string; host: string; mechanism: string; reason: string }): void {
    const fields = { event: 'failed-login', user: user && shorten(user), host, mechanism: shorten(mechanism), reason: shorten(reason) };
    this.#summarize(this.#failedLogins, networkOf(host), 'warn', fields, `login from ${host} failed: ${fields.reason}`);
  }

  /**
   * Logs that a new broker has used a join token.
   * @param tokenId the public part of the token, never its secret
   */
  join({ brokerId, host, tokenId }: { brokerId: number; host: string | undefined; tokenId: string }): void {
    this.#write('info', { event: 'join', brokerId, host, tokenId }, `broker ${brokerId} joined with token ${tokenId}`);
  }

  /** Logs a rejected attempt to join the cluster. Failed joins and failed logins from the same network share one limit of audit lines. */
  failedJoin({ host, reason }: { host: string; reason: string }): void {
    const fields = { event: 'failed-join', host, reason: shorten(reason) };
    this.#summarize(this.#failedLogins, networkOf(host), 'warn', fields, `join from ${host} failed: ${fields.reason}`);
  }

  denial({ principal, host, operation, resourceType, resourceName: fullName, rule }: Denial): void {
    const client = { principal, host };
    const resourceName = shorten(fullName);
    const message = `${nameOf(client)} may not ${operation} ${resourceType} ${resourceName}`;
    // Create the fields only if a line is written, because a request can contain 100,000 names.
    this.#denials.add(userAndNetworkOf(client), {
      key: `${host} ${message}`,
      write: (repeated) => {
        const fields = { event: 'denial', ...fieldsOf(client), operation, resourceType, resourceName, rule: describeRule(rule), repeated };
        this.#write('info', fields, message);
      },
    });
  }

  /**
   * Logs changes that took effect, or that may have taken effect. Many changes get several lines.
   * @param api the Kafka API that made the change
   * @param changes one text per change, without secrets
   */
  change(client: AuditedClient, api: string, changes: readonly string[]): void {
    for (let start = 0; start < changes.length;) {
      let end = start + 1;
      for (let length = changes[start]!.length; end < changes.length && (length += changes[end]!.length) <= maxChangesLength;) end++;
      const fields = { event: 'change', ...fieldsOf(client), api, changes: changes.slice(start, end) };
      this.#write('info', fields, `${nameOf(client)} requested ${api}`);
      start = end;
    }
  }

  /** Logs changes that the cluster has rejected. They did not take effect, so they count as denials. */
  rejectedChange(client: AuditedClient, api: string, changes: readonly string[], reason: string): void {
    const fields = { event: 'rejected-change', ...fieldsOf(client), api, changes: changes.map(shorten), error: shorten(reason) };
    this.#summarize(this.#denials, userAndNetworkOf(client), 'info', fields, `${api} of ${nameOf(client)} was rejected: ${fields.error}`);
  }

  /** Writes the counts of repeated denials that are not in the log yet. Call it before the process stops. */
  flush(): void {
    this.#denials.flush();
    this.#failedLogins.flush();
  }

  #summarize(summaries: DenialSummaries, client: string, level: AuditLine['level'], fields: object, message: string): void {
    summaries.add(client, { key: JSON.stringify(fields), write: (repeated) => this.#write(level, { ...fields, repeated }, message) });
  }

  #write(level: AuditLine['level'], fields: object, message: string): void {
    this.#output({ level, time: new Date(this.#clock.now()).toISOString(), log: 'audit', ...this.#fields, ...fields, message });
  }
}

/** Copies a client's text, because the summaries keep it for as long as its denial repeats. */
function shorten(text: string): string {
  return shortText(text, maxNameLength);
}

function nameOf({ principal }: AuditedClient): string {
  return `${principal.type}:${principal.name}`;
}

function userAndNetworkOf(client: AuditedClient): string {
  return client.host ? `${nameOf(client)} from ${networkOf(client.host)}` : nameOf(client);
}

function fieldsOf(client: AuditedClient) {
  return { principal: nameOf(client), host: client.host };
}

function describeRule(rule: DecidingRule): string {
  if (typeof rule === 'string') return rule;
  return `${rule.permission} ${rule.principal} from ${rule.host}: ${rule.operation} on ${rule.patternType} ${rule.resourceName}`;
}
