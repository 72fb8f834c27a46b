import type { AclOperation, RecordInput, RequestInput } from '#protocol';
import type { createTopics } from '#protocol/apis/create-topics.ts';
import type { Acl } from '#security';
import type { Place } from './source.ts';

type OneOrMore<T> = T | readonly T[];
type Settings = Readonly<Record<string, string | number | bigint | boolean>>;
type Bytes = string | Uint8Array | { readonly base64: string } | null;

/** The content of an init file: what a cluster starts with. */
export interface InitOptions {
  /** Path or URL of the JSON Schema, for editors. */
  readonly $schema?: string;
  readonly topics?: Topics;
  /** Kafka's broker configs, as in server.properties. */
  readonly config?: Settings;
  /** Users and their passwords. `passwordEnv` names an environment variable with the password. */
  readonly users?: Readonly<Record<string, string | { readonly password: string } | { readonly passwordEnv: string }>>;
  readonly acls?: readonly AclOptions[];
}

/** Topics by name. A number sets only the number of partitions. An array of names creates topics with default options. */
export type Topics = Readonly<Record<string, number | TopicOptions | null>> | readonly string[];

/** Options of a topic. */
export interface TopicOptions {
  /** Number of partitions. Default: `num.partitions`, which is 1. */
  readonly partitions?: number;
  /** Replication factor. Default: the number of brokers, at most 3. */
  readonly replicationFactor?: number;
  /** Kafka's topic configs, as in `{ 'retention.ms': 60_000 }`. */
  readonly configs?: Settings;
  /** The first records of the topic, or the path of a file with one JSON record per line. */
  readonly records?: readonly SeedRecord[] | string;
}

/** A record that a topic starts with, as in the HTTP API. A string is a value without a key. */
export type SeedRecord =
  | string
  | {
      /** Text, bytes, or null for a tombstone. Other values are written as JSON. */
      readonly value: unknown;
      readonly key?: Bytes;
      readonly headers?: Readonly<Record<string, Bytes>> | readonly (readonly [string, Bytes])[];
      /** The partition. Default: chosen by the hash of the key, as in Kafka's producers, or round-robin without a key. */
      readonly partition?: number;
      /** Milliseconds since 1970. Default: the current time. */
      readonly timestamp?: number | Date;
    };

/** One or more ACLs. The fields have the names of the flags of `kafka-lite-cluster acl add`. */
export interface AclOptions {
  /** User name, or `*` for everyone. */
  readonly user: OneOrMore<string>;
  /** Topic name, a prefix such as `orders-*`, or `*` for all topics. */
  readonly topic?: OneOrMore<string>;
  /** Group id, a prefix such as `billing-*`, or `*` for all groups. */
  readonly group?: OneOrMore<string>;
  /** Transactional id, a prefix such as `shop-*`, or `*` for all. */
  readonly transactionalId?: OneOrMore<string>;
  /** True for operations on the cluster, such as `create`. */
  readonly cluster?: boolean;
  /** Allows what a producer needs: to write to the topic, and to use the transactional id. */
  readonly producer?: boolean;
  /** Allows what a consumer needs: to read the topic and to join the group. */
  readonly consumer?: boolean;
  readonly allow?: OneOrMore<AclOperation | 'all'>;
  /** Operations to deny. They win over all allowed operations. */
  readonly deny?: OneOrMore<AclOperation | 'all'>;
  /** IP address of the client. Default: any. */
  readonly host?: string;
}

/** Validated {@link InitOptions}, with the content of the files and variables that they name. */
export interface Description {
  readonly topics: readonly DescribedTopic[];
  readonly config: ReadonlyMap<string, string>;
  readonly users: readonly DescribedUser[];
  readonly acls: readonly Acl[];
  /** Warnings about likely mistakes. */
  readonly notes: readonly string[];
}

export interface DescribedTopic {
  readonly name: string;
  readonly partitions: number | undefined;
  readonly replicationFactor: number | undefined;
  readonly configs: ReadonlyMap<string, string>;
  readonly records: readonly DescribedRecord[];
  readonly place: Place;
}

export interface DescribedRecord extends RecordInput {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly partition: number | undefined;
}

export interface DescribedUser {
  readonly name: string;
  readonly password: string;
  readonly place: Place;
}

/** Combines descriptions. If two have the same topic, setting or user, the later one wins. */
export function mergeDescriptions(...all: readonly Partial<Description>[]): Description {
  const lastByName = <T extends { readonly name: string }>(items: T[]) => [...new Map(items.map((item) => [item.name, item])).values()];
  return {
    topics: lastByName(all.flatMap(({ topics = [] }) => topics)),
    config: new Map(all.flatMap(({ config = [] }) => [...config])),
    users: lastByName(all.flatMap(({ users = [] }) => users)),
    acls: all.flatMap(({ acls = [] }) => acls),
    notes: all.flatMap(({ notes = [] }) => notes),
  };
}

/** Converts a topic to an element of a CreateTopics request, in which -1 selects the default of the cluster. */
export function toTopicCreation(topic: DescribedTopic): RequestInput<typeof createTopics>['topics'][number] {
  const { name, partitions: numPartitions = -1, replicationFactor = -1 } = topic;
  return { name, numPartitions, replicationFactor, assignments: [], configs: [...topic.configs].map(([name, value]) => ({ name, value })) };
}
