/** Maximum length of a string in Kafka's protocol, in bytes of UTF-8. */
export const maxStringBytes = 0x7fff;

/**
 * The kinds of strings that clients send, each with its maximum valid length in bytes. The limits are the same as in Apache Kafka. Each
 * string in the schema of a request has a kind.
 */
export const maxBytesOfKind = {
  topicName: 249,
  groupId: maxStringBytes,
  transactionalId: maxStringBytes,
  /** A group id, a transactional id or the key of a share partition. */
  coordinatorKey: maxStringBytes,
  /** The member id or the instance id of a group member. */
  memberId: maxStringBytes,
  clientId: maxStringBytes,
  /** A user name, with or without a principal type such as `User:`. */
  principal: maxStringBytes,
  /** The name of a resource with ACLs, configs or quotas. Another field says what type of resource it is. */
  resourceName: maxStringBytes,
  configName: maxStringBytes,
  regex: maxStringBytes,
  /** Any other string that identifies something, such as a rack, a host, an assignor or a state. */
  identifier: maxStringBytes,
  /** Free text, such as a reason or the value of a config. This is the only kind that must never be the key of a map. */
  text: maxStringBytes,
} as const;

export type StringKind = keyof typeof maxBytesOfKind;
