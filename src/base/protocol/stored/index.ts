import { Message } from '../schema/index.ts';
import * as classicGroups from './classic-groups.ts';
import * as consumerGroups from './consumer-groups.ts';
import * as consumerProtocol from './consumer-protocol.ts';
import * as defaultPrincipalData from './default-principal-data.ts';
import * as metadataLog from './metadata-log.ts';
import * as offsets from './offsets.ts';
import * as raft from './raft.ts';
import * as shareGroups from './share-groups.ts';
import * as shareState from './share-state.ts';
import * as streamsGroups from './streams-groups.ts';
import * as transactions from './transactions.ts';

/**
 * All messages of Kafka 4.4.0 that are not requests or responses: records of the metadata log and of internal topics, control records,
 * files, and messages embedded in other messages.
 */
export const storedMessages: readonly Message[] = [
  classicGroups,
  consumerGroups,
  consumerProtocol,
  defaultPrincipalData,
  metadataLog,
  offsets,
  raft,
  shareGroups,
  shareState,
  streamsGroups,
  transactions,
]
  .flatMap((family) => Object.values(family))
  .filter((value) => value instanceof Message);
