/** Keys and names of APIs that Apache Kafka has removed. Kafka never reuses their keys. */
export const removedApis: readonly { readonly key: number; readonly name: string }[] = [
  { key: 4, name: 'LeaderAndIsr' },
  { key: 5, name: 'StopReplica' },
  { key: 6, name: 'UpdateMetadata' },
  { key: 7, name: 'ControlledShutdown' },
];
