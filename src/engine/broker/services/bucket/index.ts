import { awaitBackup, takeBackupCut } from '#protocol/extensions/backup.ts';
import { describeBackup } from '#protocol/extensions/describe-backup.ts';
import type { BrokerOptions } from '../../assembly/broker-options.ts';
import type { BrokerParts } from '../../assembly/open-parts.ts';
import type { Uses } from '../../assembly/services.ts';
import { handler } from '../../requests/handler.ts';
import { BackupService, type BackupServiceOptions } from './backup-service.ts';
import { readStoredLease } from './stored-ownership.ts';

const handleTakeBackupCut = handler(
  takeBackupCut,
  { versions: '0', access: 'broker', sender: ({ brokerId }) => brokerId },
  (request, _context, { backup }: Uses<'backup'>) => backup.participant.handle(request),
);

const handleAwaitBackup = handler(
  awaitBackup,
  { versions: '0', access: 'broker', sender: ({ brokerId }) => brokerId },
  ({ timeoutMs }, _context, { backup }: Uses<'backup'>) => backup.awaitUpload(timeoutMs),
);

const handleDescribeBackup = handler(
  describeBackup,
  { versions: '0', access: 'describe cluster', location: 'controller' },
  ({ includeBrokers }, _context, { backup }: Uses<'backup'>) => backup.monitor.describe(includeBrokers),
);

export const backupHandlers = [handleTakeBackupCut, handleAwaitBackup, handleDescribeBackup];

type BackupDependencies = Pick<
  BackupServiceOptions,
  'image' | 'controller' | 'replicaManager' | 'cluster' | 'readBacklog' | 'isRegistered' | 'whenRunning'
>;

/** Builds the service for backup and tiering. The service also exists on a broker without a bucket. */
export function createBackup(
  { platform, config, bucket, onFatal }: BrokerOptions,
  { log, configs, settings, memory, logDirectory, servers, raft }: BrokerParts,
  dependencies: BackupDependencies,
): BackupService {
  return new BackupService({
    ...dependencies,
    nodeId: config.nodeId,
    clock: platform.clock,
    random: platform.random.fork('bucket'),
    log: log.child({ part: 'bucket' }),
    configs,
    memory,
    logDirectory,
    raft,
    bucket,
    storedLease: bucket && readStoredLease(platform.disk, config.directory),
    isSecure: configs.hasAuthorizer || servers.some(({ listener }) => listener.protocol !== 'PLAINTEXT'),
    tieredCacheBytes: settings.memory.tieredCacheBytes,
    onFatalError: onFatal,
  });
}
