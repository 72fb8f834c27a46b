/** The addresses and names that the billing service gets from its environment. */
export interface ServiceSettings {
  /** host:port, separated by commas. */
  readonly bootstrap: string;
  readonly group: string;
  readonly input: string;
  readonly output: string;
}

/** Starts the service, which writes one invoice for each order. @returns the function that stops it */
export type StartBilling = (settings: ServiceSettings) => Promise<() => Promise<void>>;

/** Orders and invoices are JSON. */
export function invoiceFor(order: string): string {
  const { id, cents } = JSON.parse(order) as { id: string; cents: number };
  return JSON.stringify({ order: id, cents });
}
