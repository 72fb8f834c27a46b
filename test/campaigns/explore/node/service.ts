import { setTimeout as sleep } from 'node:timers/promises';
import type { Service } from '#embed';

/** The input of most services, as JSON. */
export interface Order {
  readonly id: string;
  readonly customer: string;
  readonly cents: number;
}

/** Stands for a database. It outlasts a restart of the service. */
export type Store = Map<string, number>;

export interface Environment {
  readonly brokers: string[];
  readonly store: Store;
  /** False for the corrected twin. */
  readonly hasBug: boolean;
}

/** Starts a service in the group `billing`. @returns how to stop it */
export type StartService = (environment: Environment) => Promise<Service | (() => Promise<void>)>;

export type Services = Readonly<Record<string, StartService>>;

export interface Output {
  readonly key: string;
  readonly value: string;
}

export const parseOrder = (value: Buffer | string | null): Order => JSON.parse(String(value));

export function invoiceFor({ id, customer, cents }: Order, more: object = {}): Output {
  return { key: customer, value: JSON.stringify({ order: id, cents, ...more }) };
}

/** Adds to a sum in the store, unless that was done for this id before. @returns the sum right after that addition */
export function addOnce(store: Store, sum: string, id: string, amount: number): number {
  if (!store.has(`${sum} ${id}`)) store.set(`${sum} ${id}`, add(store, sum, amount));
  return store.get(`${sum} ${id}`)!;
}

/** @returns the new sum */
export function add(store: Store, sum: string, amount: number): number {
  return store.set(sum, (store.get(sum) ?? 0) + amount).get(sum)!;
}

/** Stands for a call of another system. */
export const callOtherSystem = (ms: number): Promise<void> => sleep(ms);
