/**
 * Which broker reports a metric. Cluster metrics come only from the controller, partition metrics only from the partition leader, and group
 * metrics only from the group coordinator. Otherwise, a sum over all brokers would count the same value several times.
 */
export type MetricSource = 'broker' | 'controller' | 'leader' | 'coordinator' | 'replica';

/** Name, type, labels and help text of a metric. */
export interface MetricDefinition {
  readonly name: string;
  readonly type: 'counter' | 'gauge' | 'histogram' | 'summary';
  readonly reportedBy: MetricSource;
  readonly labels: readonly string[];
  readonly help: string;
}

type LabelNames = readonly string[];

export function defineCounter(name: string, from: MetricSource, labels: LabelNames, help: string): MetricDefinition {
  return { name, type: 'counter', reportedBy: from, labels, help };
}

export function defineGauge(name: string, from: MetricSource, labels: LabelNames, help: string): MetricDefinition {
  return { name, type: 'gauge', reportedBy: from, labels, help };
}

/** Defines a histogram of durations in seconds. */
export function defineHistogram(name: string, from: MetricSource, labels: LabelNames, help: string): MetricDefinition {
  return { name, type: 'histogram', reportedBy: from, labels, help };
}

/** Defines a summary of recent durations. Its series have the additional label `quantile`. */
export function defineSummary(name: string, from: MetricSource, labels: LabelNames, help: string): MetricDefinition {
  return { name, type: 'summary', reportedBy: from, labels, help };
}
