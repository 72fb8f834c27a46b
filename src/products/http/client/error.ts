/** An error response of the HTTP API, in the format of RFC 9457. */
export class KafkaHttpError extends Error {
  readonly status: number;
  /** Error code, such as `UNKNOWN_TOPIC_OR_PARTITION`. It does not change between versions. */
  readonly code: string;
  /** The name of the Kafka error, if this error is a Kafka error. */
  readonly kafkaError: string | undefined;
  /** Whether the same request can succeed later. */
  readonly retriable: boolean;
  /** What to do next. */
  readonly hint: string | undefined;
  /** The whole JSON body of the response. Some errors have additional keys, such as `results` with one result per record. */
  readonly problem: Readonly<Record<string, unknown>>;

  constructor(problem: Readonly<Record<string, unknown>>) {
    const { status, detail, code, kafkaError, retriable, hint } = problem;
    super([detail, hint].filter(Boolean).join(' '));
    this.name = 'KafkaHttpError';
    this.status = Number(status);
    this.code = String(code);
    this.kafkaError = kafkaError as string | undefined;
    this.retriable = retriable === true;
    this.hint = hint as string | undefined;
    this.problem = problem;
  }
}

/** Converts an error response to an error. The body may not be JSON, for example if a proxy has sent the response. */
export async function readError(response: Response): Promise<KafkaHttpError> {
  const text = await response.text().catch(() => '');
  const { status } = response;
  if (response.headers.get('content-type')?.includes('application/problem+json')) return new KafkaHttpError(JSON.parse(text));
  const detail = `${response.url} returned status ${status}: ${text.slice(0, 200)}`;
  return new KafkaHttpError({ status, detail, code: 'UNEXPECTED_RESPONSE', retriable: status === 429 || status >= 502 });
}
