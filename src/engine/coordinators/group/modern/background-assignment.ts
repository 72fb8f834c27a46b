import { backoffMs, backoffs } from '#platform';
import type { Steps } from '#util';
import type { DecisionBuilder } from '../decision-builder.ts';
import type { Assignment } from './assignment.ts';

/**
 * Maximum number of assignment steps that the coordinator runs before it processes other requests. One step handles about one partition or
 * member. A step takes about 10 µs until the JIT compiler has optimized the code.
 */
const stepsPerDecision = 250;
const recordsPerDecision = 25;

/** The methods of a group draft (the pending changes to a group) that are needed to write a target assignment. */
export interface AssignableDraft {
  readonly builder: DecisionBuilder;
  /** The group as stored in the log. It stays the same object until the group is deleted. */
  readonly original: object;
  readonly group: { readonly groupEpoch: number; readonly members: { has(memberId: string): boolean } };
  computeTargets(): Steps<Iterable<readonly [memberId: string, target: Assignment]>>;
  writeTarget(memberId: string, target: Assignment): void;
  writeTargetEpoch(epoch: number): void;
}

/**
 * Computes and writes the target assignment of a large group in small parts. Doing it all at once would block other groups for more than
 * 100 ms. If members join or leave in the meantime, the group gets another assignment afterwards. If the coordinator moves, the next
 * heartbeat restarts the computation.
 * The target epoch changes only with the last part, so stable members are not affected before then. Other members may get their new
 * partitions earlier, but never while another member owns them.
 * @param startDraft creates a draft that changes the current group; returns undefined if the group no longer exists
 */
export function assignInBackground(
  groupId: string,
  first: DecisionBuilder,
  startDraft: (builder: DecisionBuilder) => AssignableDraft | undefined,
): void {
  const { timers } = first.services;
  const name = `assignment ${groupId}`;
  const start = (builder: DecisionBuilder): void => {
    const draft = startDraft(builder);
    if (draft !== undefined) run(runAssignment(draft), draft)(builder);
  };
  const run =
    (steps: Assigning, { original }: AssignableDraft) =>
    (builder: DecisionBuilder): void => {
      const draft = startDraft(builder);
      // The group was deleted. A new group with the same name starts its own assignment.
      if (draft?.original !== original) return;
      const { done, value } = steps.next(draft);
      if (!done) timers.set(name, builder.now.monotonic, run(steps, draft));
      else if (value === 'outdated') timers.set(name, builder.now.monotonic, start);
      // If the append fails, this part of the assignment is lost, so restart the computation.
      builder.onAppendFailure((_error, later) => timers.set(name, later.now.monotonic + backoffMs(backoffs.storage), start));
    };
  if (!timers.has(name)) timers.set(name, first.now.monotonic, start);
}

type Assigning = Generator<void, 'complete' | 'outdated', AssignableDraft>;

/** Computes and writes the assignment in parts. Each `yield` ends the current part, and receives the group draft for the next part. */
function* runAssignment(first: AssignableDraft): Assigning {
  let draft = first;
  const epoch = draft.group.groupEpoch;
  const steps = draft.computeTargets();
  let step = steps.next();
  for (let count = 1; !step.done; count++) {
    if (count % stepsPerDecision === 0) draft = yield;
    step = steps.next();
  }
  draft = yield;
  let written = 0;
  for (const [memberId, target] of step.value) {
    if (draft.group.members.has(memberId)) draft.writeTarget(memberId, target);
    // The assignment is outdated if a member is gone but the group epoch is unchanged. This happens when a static member is replaced by its
    // new incarnation.
    else if (draft.group.groupEpoch === epoch) return 'outdated';
    if (++written % recordsPerDecision === 0) draft = yield;
  }
  draft.writeTargetEpoch(epoch);
  return 'complete';
}
