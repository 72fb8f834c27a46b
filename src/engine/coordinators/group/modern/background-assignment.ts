import { backoffMs, backoffs } from '#platform';
import type { Steps } from '#util';
import type { DecisionBuilder } from '../decision-builder.ts';
import type { Assignment } from './assignment.ts';

/**
 * Number of assignment steps in one decision. The coordinator's other requests wait for a whole decision, even if the scheduler pauses it.
 * One step handles about one partition or member. The first steps take about 10 µs each, before the code is optimized.
 */
const stepsPerDecision = 250;
const recordsPerDecision = 25;

/** The operations of a group draft that write a target assignment. */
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
 * Computes the target assignment of a large group in many decisions. A single one would block other groups for more than 100 ms. If
 * members join or leave during the computation, the group gets a new assignment afterwards. If the coordinator moves, the next heartbeat
 * starts the computation again.
 *
 * The records of the members are also written in several decisions. Until the last one, the group keeps its old target epoch, so stable
 * members are not affected. Other members may get their new partitions earlier, but never while another member owns them.
 * @param startDraft creates a draft that changes the current group; undefined if the group no longer exists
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
      // The records of this decision are lost, so start again.
      builder.onAppendFailure((_error, later) => timers.set(name, later.now.monotonic + backoffMs(backoffs.storage), start));
    };
  if (!timers.has(name)) timers.set(name, first.now.monotonic, start);
}

type Assigning = Generator<void, 'complete' | 'outdated', AssignableDraft>;

/** Each `yield` ends a decision, and returns the draft for the next one. */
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
    // A static member was replaced by its new incarnation, which does not change the group epoch.
    else if (draft.group.groupEpoch === epoch) return 'outdated';
    if (++written % recordsPerDecision === 0) draft = yield;
  }
  draft.writeTargetEpoch(epoch);
  return 'complete';
}
