import { backupMutants } from './backup.ts';
import { carelessMutants } from './careless.ts';
import { cleanerMutants } from './cleaner.ts';
import { coordinatorMutants } from './coordinators.ts';
import { dataLossMutants } from './data-loss.ts';
import { durabilityMutants } from './durability.ts';
import { groupMutants } from './groups.ts';
import { httpMutants, metadataMutants } from './metadata.ts';
import type { Mutant } from './mutant.ts';
import { operationsMutants } from './operations.ts';
import { producerMutants } from './producers.ts';
import { queueMutants } from './queues.ts';
import { redeployMutants } from './redeploy.ts';
import { replicationMutants } from './replication.ts';
import { responseMutants } from './responses.ts';
import { schemasMutants } from './schemas.ts';
import { sizeLimitMutants } from './size-limit.ts';
import { storageMutants } from './storage.ts';
import { transactionMutants } from './transactions.ts';

/**
 * Bugs that the simulator must detect, by name. `npm run simulate -- --mutant NAME` runs the brokers with one of these bugs. Mutants
 * replace methods at run time, so that the code in `src/` does not need to know about them.
 */
export const mutants: Readonly<Record<string, Mutant>> = {
  ...storageMutants,
  ...dataLossMutants,
  ...durabilityMutants,
  ...cleanerMutants,
  ...replicationMutants,
  ...metadataMutants,
  ...httpMutants,
  ...producerMutants,
  ...responseMutants,
  ...coordinatorMutants,
  ...transactionMutants,
  ...groupMutants,
  ...queueMutants,
  ...operationsMutants,
  ...schemasMutants,
  ...backupMutants,
  ...sizeLimitMutants,
  ...carelessMutants,
  ...redeployMutants,
};
