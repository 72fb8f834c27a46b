/** The instructions that the operator understands. A broker that needs help must say one of them (C7). */
export const advice = {
  correctFlags: /Use the previous --bucket|All brokers need the same bucket and key|--bucket-key-file/,
  restoreByHand: /choose an earlier point with the command restore/,
  rescueRecords: /may lack its (?:newest records|records after (?<time>\S+)): rescue them with `topic copy`/,
};

/** What a run counts at most once: the help that it has needed, and the exemptions from C7 and B17. */
export const outcomes = {
  operator: 'runs that needed an operator',
  noDisk: 'runs with records that no disk has',
  quarantined: 'runs with records that were quarantined and reported',
  cutOff: 'runs in which an owner that was cut off before the announcement acknowledged after the take-over',
};
