const aclOperations = [
  'all',
  'read',
  'write',
  'create',
  'delete',
  'alter',
  'describe',
  'describe-configs',
  'alter-configs',
  'cluster-action',
  'idempotent-write',
  'two-phase-commit',
];

/** The allowed values of flags. Copied from the commands, because loading their code would make completion slow. */
export const allowedFlagValues: Readonly<Record<string, readonly string[]>> = {
  '--compression': ['none', 'gzip', 'snappy', 'lz4', 'zstd'],
  '--input': ['text', 'json', 'ndjson', 'raw'],
  '--output': ['text', 'json', 'ndjson', 'raw'],
  '-o': ['text', 'json', 'ndjson', 'raw'],
  '--acks': ['all', '1'],
  '--isolation-level': ['read_committed', 'read_uncommitted'],
  '--mechanism': ['SCRAM-SHA-256', 'SCRAM-SHA-512'],
  '--allow': aclOperations,
  '--deny': aclOperations,
  '--type': ['avro', 'protobuf', 'json'],
  '--compatibility': ['BACKWARD', 'BACKWARD_TRANSITIVE', 'FORWARD', 'FORWARD_TRANSITIVE', 'FULL', 'FULL_TRANSITIVE', 'NONE'],
  '--mode': ['READWRITE', 'READONLY', 'IMPORT'],
  '--log-level': ['debug', 'info', 'warn', 'error', 'silent'],
};

const quotaNames = [
  'producer_byte_rate',
  'consumer_byte_rate',
  'request_percentage',
  'controller_mutation_rate',
  'connection_creation_rate',
];

const configResourceTypes = ['topic', 'broker', 'group'];

/** The allowed values of a command's first argument. */
export const allowedFirstArguments: Readonly<Record<string, readonly string[]>> = {
  completion: ['bash', 'zsh', 'fish', 'pwsh'],
  'config describe': configResourceTypes,
  'config set': configResourceTypes,
  'config unset': configResourceTypes,
  'quota set': quotaNames.map((name) => `${name}=`),
  'quota remove': quotaNames,
};
