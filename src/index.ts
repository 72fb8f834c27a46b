/** Public interface of the package: a Kafka-compatible cluster inside your own process. */
export * from '#embed';
