import type { Api } from '../schema/index.ts';
import { awaitTopics } from './await-topics.ts';
import { awaitBackup, takeBackupCut } from './backup.ts';
import { brokerReport } from './broker-report.ts';
import { alterCertificates, describeCertificates, issueCertificate } from './certificates.ts';
import { alterClusterGoals, describeClusterGoals } from './cluster-goals.ts';
import { compareClusters } from './compare-clusters.ts';
import { giveUpRange, readIntactBatches } from './damaged-ranges.ts';
import { describeBackup } from './describe-backup.ts';
import { describeHealth } from './describe-health.ts';
import { describeGroupHistory } from './group-history.ts';
import { describeReplicas, electDesignatedLeaders, salvageReplica } from './offline-partitions.ts';
import { restoreRecords } from './restore-records.ts';
import { raiseTieredStart } from './tiering.ts';

/** The APIs that only this project has, by key. Their keys start at 10,000, far above Kafka's. See docs/reference/protocol-extensions.md. */
export const privateApis: ReadonlyMap<number, Api> = new Map(
  [
    brokerReport,
    awaitTopics,
    describeCertificates,
    issueCertificate,
    alterCertificates,
    describeReplicas,
    electDesignatedLeaders,
    salvageReplica,
    alterClusterGoals,
    describeClusterGoals,
    describeGroupHistory,
    takeBackupCut,
    restoreRecords,
    describeBackup,
    raiseTieredStart,
    awaitBackup,
    compareClusters,
    readIntactBatches,
    giveUpRange,
    describeHealth,
  ].map((api: Api) => [api.key, api]),
);
