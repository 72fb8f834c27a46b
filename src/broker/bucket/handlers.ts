import { awaitBackup, takeBackupCut } from '#protocol/extensions/backup.ts';
import { describeBackup } from '#protocol/extensions/describe-backup.ts';
import { bindHandlers, type Handler, handler } from '../requests/handler.ts';
import type { BackupService } from './backup-service.ts';

export type BackupDependencies = Pick<BackupService, 'participant' | 'monitor' | 'awaitUpload'>;

const handleTakeBackupCut = handler(
  takeBackupCut,
  { versions: '0', access: 'broker', sender: ({ brokerId }) => brokerId },
  (request, _context, backup: BackupDependencies) => backup.participant.handle(request),
);

const handleAwaitBackup = handler(
  awaitBackup,
  { versions: '0', access: 'broker', sender: ({ brokerId }) => brokerId },
  ({ timeoutMs }, _context, backup: BackupDependencies) => backup.awaitUpload(timeoutMs),
);

const handleDescribeBackup = handler(
  describeBackup,
  { versions: '0', access: 'describe cluster', location: 'controller' },
  ({ includeBrokers }, _context, backup: BackupDependencies) => backup.monitor.describe(includeBrokers),
);

export function createBackupHandlers(backup: BackupDependencies): Handler[] {
  return bindHandlers(backup, [handleTakeBackupCut, handleAwaitBackup, handleDescribeBackup]);
}
