import { IdMap } from '#util';
import type { MemberProtocol } from './member.ts';

/** Counts how many members of a group support each assignment protocol, so that a JoinGroup request need not check all members. */
export class ProtocolSupport {
  readonly #counts = new IdMap<string, number>();

  countOf(name: string): number {
    return this.#counts.get(name) ?? 0;
  }

  add(protocols: readonly MemberProtocol[]): void {
    for (const name of namesOf(protocols)) this.#counts.set(name, this.countOf(name) + 1);
  }

  remove(protocols: readonly MemberProtocol[]): void {
    for (const name of namesOf(protocols)) {
      const left = this.countOf(name) - 1;
      if (left === 0) this.#counts.delete(name);
      else this.#counts.set(name, left);
    }
  }

  clear(): void {
    this.#counts.clear();
  }
}

/** The names of the protocols. A member may list a name twice, but it counts once. */
function namesOf(protocols: readonly MemberProtocol[]): ReadonlySet<string> {
  return new Set(protocols.map(({ name }) => name));
}
