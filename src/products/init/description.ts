import type { DeclaredUser } from '#admin';
import type { ConfigTexts } from '#metadata';
import type { AclOperation, RecordInput, RequestInput } from '#protocol';
import type { createTopics } from '#protocol/apis/create-topics.ts';
import type { CompatibilityLevel } from '#schemas/model/registry.ts';
import type { Acl } from '#security';
import type { GivenJson } from '#text';
import type { LocalSchema } from './schemas/local-schema.ts';
import type { Place } from './source.ts';

type OneOrMore<T> = T | readonly T[];
type Settings = Readonly<Record<string, string | number | bigint | boolean>>;
type Bytes = string | Uint8Array | { readonly base64: string } | null;

/** The content of an init file: what a cluster starts with. */
export interface InitOptions {
  /** Path or URL of the JSON Schema, for editors. */
  readonly $schema?: string;
  readonly topics?: Topics;
  readonly schemas?: Schemas;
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
  readonly config?: Settings;
  /** The first records of the topic, or the path of a file with one JSON record per line. */
  readonly records?: readonly SeedRecord[] | string;
}

/** A record that a topic starts with, as in the HTTP API. A string is a value without a key. */
export type SeedRecord =
  | string
  | {
      /**
       * Text, bytes, or null for a tombstone. Other values are written as JSON. If the topic has a schema, every value except bytes and
       * null is encoded with that schema.
       */
      readonly value: unknown;
      /** The record key. Values other than text or bytes require a key schema for the topic. */
      readonly key?: Bytes | object | number | bigint;
      readonly headers?: Readonly<Record<string, Bytes>> | readonly (readonly [string, Bytes])[];
      /** The partition. Default: chosen by the hash of the key, as in Kafka's producers, or round-robin without a key. */
      readonly partition?: number;
      /** Milliseconds since 1970. Default: the current time. */
      readonly timestamp?: number | Date;
    };

/**
 * Schemas by subject, such as `orders-value` for the values of the topic `orders`. A string is the path of a file, or the schema itself if it
 * contains `{` or starts with `"`. An array contains several versions, the oldest first.
 */
export type Schemas = Readonly<Record<string, OneOrMore<string | SchemaOptions>>>;

/** A schema in Avro, Protobuf or JSON Schema. It needs either `file` or `schema`. */
export interface SchemaOptions {
  /** Path of the schema file, relative to the init file. Without an init file, the path is relative to the working directory. */
  readonly file?: string;
  /** The text of the schema. Avro and JSON Schema may also be an object. */
  readonly schema?: string | object;
  /** The format of the schema. By default, it is inferred from the file extension or from the schema text. */
  readonly schemaType?: 'AVRO' | 'JSON' | 'PROTOBUF';
  /** Other schemas that this one uses. `name` is an Avro full name, a JSON `$ref` or an import path. The default version is the last one. */
  readonly references?: readonly { readonly name: string; readonly subject: string; readonly version?: number }[];
  /** Directories with the imports of a .proto file. Default: the directory of the file, and the directories above it. */
  readonly protoPath?: OneOrMore<string>;
  /** The compatibility level of the subject. Default: that of the registry, which is BACKWARD. */
  readonly compatibility?: CompatibilityLevel;
}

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
  /** The subjects in dependency order: a referenced subject comes first. */
  readonly schemas: readonly DescribedSubject[];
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
  readonly configs: ConfigTexts;
  readonly records: readonly DescribedRecord[];
  readonly place: Place;
}

export interface DescribedRecord extends RecordInput {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly partition: number | undefined;
  /** The key and value as JSON. Set if they still have to be encoded with the schemas of the topic. */
  readonly json?: { readonly key?: GivenJson | undefined; readonly value?: GivenJson | undefined; readonly place: Place };
}

export interface DescribedSubject {
  readonly name: string;
  readonly compatibility: CompatibilityLevel | undefined;
  readonly versions: readonly DescribedSchema[];
  readonly place: Place;
}

export interface DescribedSchema extends LocalSchema {
  readonly place: Place;
  /** False if the schema was given as an object. Line numbers in its text would then mean nothing to the user. */
  readonly hasPositions: boolean;
}

export interface DescribedUser extends DeclaredUser {
  readonly place: Place;
}

/** Combines descriptions. If two have the same topic, subject, setting or user, the later one wins. */
export function mergeDescriptions(...all: readonly Partial<Description>[]): Description {
  const lastByName = <T extends { readonly name: string }>(items: T[]) => [...new Map(items.map((item) => [item.name, item])).values()];
  return {
    topics: lastByName(all.flatMap(({ topics = [] }) => topics)),
    schemas: lastByName(all.flatMap(({ schemas = [] }) => schemas)),
    config: new Map(all.flatMap(({ config = [] }) => [...config])),
    users: lastByName(all.flatMap(({ users = [] }) => users)),
    acls: all.flatMap(({ acls = [] }) => acls),
    notes: all.flatMap(({ notes = [] }) => notes),
  };
}

/** Converts a topic to an element of a CreateTopics request, in which -1 selects the default of the cluster. */
export function toTopicCreation(topic: Omit<DescribedTopic, 'records' | 'place'>): RequestInput<typeof createTopics>['topics'][number] {
  const { name, partitions: numPartitions = -1, replicationFactor = -1 } = topic;
  return { name, numPartitions, replicationFactor, assignments: [], configs: [...topic.configs].map(([name, value]) => ({ name, value })) };
}
