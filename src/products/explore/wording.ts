/** The words of reports that depend on how a user runs `explore`: in a test of some language, or with the command. */
export interface Wording {
  /** The subject of the report. */
  readonly subject: 'test' | 'service';
  /** The checks that decide whether a run passes. The summary prints them after "judged only by". */
  readonly judge: string;
  /** The API calls or flags that start a service, produce its input, and register its database. */
  readonly start: string;
  readonly input: string;
  readonly database: string;
  /** The option that marks the writes to TOPIC as the test's own. Undefined for the command, like the next two. */
  readonly ownInput?: string;
  /** The line that waits until GROUP has committed its records, and the call that reads TOPIC. */
  readonly wait?: string;
  readonly read?: string;
  /** The option that includes the fault KIND. */
  readonly include: string;
  /** The advice for a test that keeps state between runs. */
  readonly repeatAdvice: string;
}

export const javaScriptWording: Wording = {
  subject: 'test',
  judge: 'its own assertions',
  start: 'run.start()',
  input: 'cluster.produce()',
  database: 'run.database() or run.proxy()',
  ownInput: "the option inputs: ['TOPIC']",
  wait: "await cluster.waitFor.lag('GROUP', 0)",
  read: "await cluster.records('TOPIC')",
  include: "the option include: ['KIND']",
  repeatAdvice: 'Create all its state within the test, start the service within it too, and use waits of the cluster instead of pauses.',
};
