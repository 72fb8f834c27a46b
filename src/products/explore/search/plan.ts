import { OptionError } from '#embed/explorer-interface.ts';
import { listFirst } from '#text';
import type { ExploreOptions, FaultKind } from '../api.ts';
import { nameOfFault, type PlannedFault, parseFault } from '../faults/fault-name.ts';
import { faultKinds, faults } from '../faults/fault-table.ts';
import { type Gap, someOfEach } from '../faults/targets.ts';
import type { Observation } from '../observe/observation.ts';
import type { Wording } from '../wording.ts';

export interface Plan {
  readonly faults: readonly PlannedFault[];
  readonly notTried: readonly (Gap & { readonly fault: string })[];
}

/** Chooses the faults for a test, from its options and its runs without faults. */
export class Planner {
  readonly #options: ExploreOptions;
  readonly #wording: Wording;
  /** The one fault to try. */
  readonly #only: PlannedFault | undefined;
  /** The faults that the user has named, each with its option. */
  readonly #named: [option: string, fault: PlannedFault][];

  /** @throws OptionError for a malformed name */
  constructor(options: ExploreOptions, wording: Wording) {
    const [option, name] = options.fault === undefined ? ['KAFKA_FAULT', process.env['KAFKA_FAULT']] : ['fault', options.fault];
    this.#options = options;
    this.#wording = wording;
    this.#only = name ? parseFault(option, name) : undefined;
    this.#named = (options.skip ?? []).filter((each) => each.includes(':')).map((each) => ['skip', parseFault('skip', each)]);
    if (this.#only !== undefined) this.#named.push([option, this.#only]);
  }

  /** @throws OptionError if the user has named a fault that does not exist in this test */
  plan(baseline: Observation): Plan {
    for (const [option, fault] of this.#named) checkExists(option, fault, baseline, this.#wording);
    const unknown = this.#options.inputs?.find((topic) => !baseline.contents.has(topic));
    if (unknown !== undefined)
      throw new OptionError('inputs', unknown, 'the test has no such topic', `It has ${listFirst([...baseline.contents.keys()], 6)}`);
    const only = this.#only;
    if (only !== undefined) {
      const found = this.#findFaults(only.kind, baseline);
      if (Array.isArray(found) && found.length > 0) return { faults: [only], notTried: [] };
      const gap = Array.isArray(found) ? { reason: 'it cannot happen with these options and services' } : found;
      return { faults: [], notTried: [{ fault: nameOfFault(only), ...gap }] };
    }
    const skipped: readonly string[] = this.#options.skip ?? [];
    const entries = faultKinds.flatMap((kind): (PlannedFault | Plan['notTried'][number])[] => {
      if (skipped.includes(kind)) return [{ fault: kind, reason: 'skipped' }];
      const found = this.#findFaults(kind, baseline);
      if (!Array.isArray(found)) return [{ fault: kind, ...found }];
      if (found.length === 0) return [];
      const { consent, consentOf = kind } = faults[kind];
      const condition = !this.#includes(kind) && !this.#includes(consentOf) && consent?.(baseline);
      const remedy = `add ${this.#wording.include.replace('KIND', consentOf)} if ${condition}`;
      if (condition) return [{ fault: kind, reason: 'it needs your consent', remedy }];
      return found.map((fault) => (skipped.includes(nameOfFault(fault)) ? { fault: nameOfFault(fault), reason: 'skipped' } : fault));
    });
    return { faults: entries.filter((entry) => 'kind' in entry), notTried: entries.filter((entry) => 'reason' in entry) };
  }

  readonly #includes = (kind: FaultKind): boolean => this.#options.include?.includes(kind) ?? false;

  /** @returns the faults of a kind, or why there are none */
  #findFaults(kind: FaultKind, baseline: Observation): PlannedFault[] | Gap {
    const { target, plan } = faults[kind];
    const places = target.choose?.(baseline) ?? someOfEach(target.all(baseline));
    const isExactlyOnce = this.#options.guarantee === 'exactly-once';
    const planned =
      places.length === 0
        ? { ...target.explainNone(this.#wording, baseline), lacksPlace: true }
        : plan({ baseline, places, isExactlyOnce, wording: this.#wording, includes: this.#includes });
    return 'reason' in planned ? planned : planned.map((place) => ({ kind, ...place }));
  }
}

function checkExists(option: string, fault: PlannedFault, baseline: Observation, wording: Wording): void {
  const { kind } = fault;
  const names = [...new Set(faults[kind].target.all(baseline).map((place) => nameOfFault({ kind, ...place })))];
  if (names.includes(nameOfFault(fault))) return;
  const others =
    names.length === 0
      ? `It has no place for '${kind}' (${faults[kind].target.explainNone(wording, baseline).reason})`
      : `It has ${listFirst(names, 6)}`;
  const scope = option === 'KAFKA_FAULT' ? '. The variable applies to every explored test, so run only the one from the report' : '';
  throw new OptionError(option, nameOfFault(fault), 'the run without faults has no such record', others + scope);
}
