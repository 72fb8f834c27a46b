import { parseBoolean } from '#text';

/** The topic that a subject is named after. */
export interface SubjectTopic {
  readonly topic: string;
  readonly part: 'key' | 'value';
  /** Whether the subject has the form `TOPIC-FULLNAME`. That form does not say whether the schema is for keys or for values. */
  readonly hasRecordName: boolean;
}

/** Parses a subject of the form `TOPIC-key`, `TOPIC-value` or `TOPIC-FULLNAME`. Does not check that the topic exists. */
export function topicOfSubject(subject: string): SubjectTopic | undefined {
  const [, topic, suffix] = /^([\w.-]{1,249})-([^-]+)$/.exec(subject) ?? [];
  if (topic === undefined || topic === '.' || topic === '..') return undefined;
  return { topic, part: suffix === 'key' ? 'key' : 'value', hasRecordName: suffix !== 'key' && suffix !== 'value' };
}

/** Says in words what the broker checks when a producer writes a key or value. @param settings the topic's settings, by name */
export function describeValidation(settings: Readonly<Record<string, string | null>>, part: 'key' | 'value'): string {
  const isOn = (name: string) => parseBoolean(settings[name]) === true;
  const checked = isOn(`${part}.payload.validation`)
    ? 'Schema id and payload'
    : isOn(`confluent.${part}.schema.validation`)
      ? 'Schema id'
      : undefined;
  if (checked === undefined) return 'Off';
  return `${checked}: ${settings['schema.validation.action'] === 'log' ? 'logs' : 'rejects'} bad records`;
}
