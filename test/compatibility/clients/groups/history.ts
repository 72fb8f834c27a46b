/**
 * An event in a consumer group, reported by a member or by the observer, which polls the committed offsets. Times are milliseconds since
 * 1970 on one machine.
 */
export type GroupEvent =
  /**
   * The member now owns exactly these partitions. Contains the generation, or the member epoch of the consumer protocol, if the client
   * reports it.
   */
  | {
      readonly type: 'assigned';
      readonly at: number;
      readonly member: string;
      readonly generation: number | undefined;
      readonly partitions: readonly number[];
    }
  | { readonly type: 'revoked'; readonly at: number; readonly member: string; readonly partitions: readonly number[] }
  | {
      readonly type: 'record';
      readonly at: number;
      readonly member: string;
      readonly partition: number;
      readonly offset: number;
      readonly value: string;
    }
  /** An offset commit was acknowledged, or the observer saw the new committed offset. */
  | { readonly type: 'committed'; readonly at: number; readonly member: string; readonly partition: number; readonly offset: number }
  /** The member has stopped and owns no partitions. */
  | { readonly type: 'ended'; readonly at: number; readonly member: string };

/** Parses a line of a group member's output. @throws if it is not an event */
export function parseMemberEvent(member: string, line: string): GroupEvent {
  const [type, time, ...words] = line.split(' ');
  const number = (text: string | undefined) => {
    if (text === undefined || !/^\d+$/.test(text)) throw new Error(`${member} printed a line with an invalid number: ${line}`);
    return Number(text);
  };
  const numbers = (text: string | undefined) => (text === '-' ? [] : (text ?? '').split(',').map(number));
  const at = number(time);
  switch (type) {
    case 'assigned':
      return { type, at, member, generation: words[0] === '-' ? undefined : number(words[0]), partitions: numbers(words[1]) };
    case 'revoked':
      return { type, at, member, partitions: numbers(words[0]) };
    case 'record':
      return { type, at, member, partition: number(words[0]), offset: number(words[1]), value: words[2]! };
    case 'committed':
      return { type, at, member, partition: number(words[0]), offset: number(words[1]) };
    default:
      throw new Error(`${member} printed a line with an unknown event: ${line}`);
  }
}

/** Parses a line that kcat printed at the time `at`. kcat prints records to stdout and partition assignments to stderr. */
export function parseKcatEvent(member: string, line: string, at: number): GroupEvent | undefined {
  const [, partition, offset, value] = /^record (\d+) (\d+) (\S+)$/.exec(line) ?? [];
  if (value !== undefined) return { type: 'record', at, member, partition: Number(partition), offset: Number(offset), value };
  const [, type, list] = /^% Group \S+ rebalanced \(memberid \S+\): (assigned|revoked): (.*)$/.exec(line) ?? [];
  if (list === undefined) return undefined;
  const partitions = [...list.matchAll(/\[(\d+)\]/g)].map(([, number]) => Number(number));
  return type === 'assigned' ? { type, at, member, generation: undefined, partitions } : { type: 'revoked', at, member, partitions };
}
