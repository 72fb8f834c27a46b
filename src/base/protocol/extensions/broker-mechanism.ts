/**
 * Name of the SASL mechanism with which brokers authenticate each other, and with which new brokers join. SaslHandshake never lists it for
 * clients. Its messages are JSON objects; see security/broker-messages.ts.
 */
export const brokerMechanism = 'KAFKA-LITE-BROKER';
