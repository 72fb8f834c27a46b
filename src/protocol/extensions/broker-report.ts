import { bytes, defineApi, errorCode, string } from '../schema/index.ts';

/** BrokerReport: returns the metrics, clients or events of a broker, for the web console. Only brokers may send it. */
export const brokerReport = defineApi({
  key: 10_000,
  name: 'BrokerReport',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: {
    /** Name of the report: metrics, clients or events. */
    name: string('identifier'),
    /** Parameters of the report, as a JSON object. */
    query: bytes(),
  },
  response: {
    errorCode: errorCode(),
    errorMessage: string({ nullable: '0+', default: null }),
    /** The report as JSON; empty after an error. */
    report: bytes(),
  },
});
