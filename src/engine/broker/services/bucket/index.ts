import { awaitBackup, takeBackupCut } from '#protocol/extensions/backup.ts';
import { describeBackup } from '#protocol/extensions/describe-backup.ts';
import { handler } from '../../requests/handler.ts';
import type { BackupService } from './backup-service.ts';

type BackupDependencies = { readonly backup: Pick<BackupService, 'participant' | 'monitor' | 'awaitUpload'> };

const handleTakeBackupCut = handler(
  takeBackupCut,
  { versions: '0', access: 'broker', sender: ({ brokerId }) => brokerId },
  (request, _context, { backup }: BackupDependencies) => backup.participant.handle(request),
);

const handleAwaitBackup = handler(
  awaitBackup,
  { versions: '0', access: 'broker', sender: ({ brokerId }) => brokerId },
  ({ timeoutMs }, _context, { backup }: BackupDependencies) => backup.awaitUpload(timeoutMs),
);

const handleDescribeBackup = handler(
  describeBackup,
  { versions: '0', access: 'describe cluster', location: 'controller' },
  ({ includeBrokers }, _context, { backup }: BackupDependencies) => backup.monitor.describe(includeBrokers),
);

export const backupHandlers = [handleTakeBackupCut, handleAwaitBackup, handleDescribeBackup];
