/** The words of reports that depend on how a user runs `explore`: in a test of some language, or with the command. */
export interface Wording {
  /** What passes or fails. */
  readonly subject: 'test' | 'service';
  /** What has judged the runs. Follows "judged only by". */
  readonly judge: string;
  /** How to start a service, to give it input, and to give the explorer its database. Each follows "use". */
  readonly start: string;
  readonly input: string;
  readonly database: string;
  /** The option that includes the fault KIND. */
  readonly include: string;
  /** How to make each run start anew. */
  readonly repeatAdvice: string;
}

export const javaScriptWording: Wording = {
  subject: 'test',
  judge: 'its own assertions',
  start: 'run.start()',
  input: 'cluster.produce()',
  database: 'run.database() or run.proxy()',
  include: "the option include: ['KIND']",
  repeatAdvice: 'Create all its state within the test, start the service within it too, and use waits of the cluster instead of pauses.',
};
