import { type EffectiveConfigs, emptyImage, type MetadataImage } from '#metadata';
import type { Platform } from '#platform';
import { AuditLog, type Authorizer, createAuditWriter, openAuthorizer, StandardAuthorizer, type SuperUsers } from '#security';
import type { ListenerSecurity } from '#transport';

/** Creates the audit log. It writes to `audit.log.file` if that is set, otherwise to the broker's output. @throws DiskError */
export function createAuditLog(
  platform: Platform,
  { nodeId, configs, listeners }: { nodeId: number; configs: EffectiveConfigs; listeners: readonly ListenerSecurity[] },
): AuditLog {
  const isOpen = !configs.hasAuthorizer && listeners.every(({ protocol }) => protocol === 'PLAINTEXT');
  const output = createAuditWriter(platform, { path: configs.broker(emptyImage, 'audit.log.file'), isOpen });
  return new AuditLog({ clock: platform.clock, output, fields: { broker: nodeId } });
}

/** Creates the authorizer that `authorizer.class.name` selects. It uses the ACLs in the latest metadata image. */
export function createAuthorizer(
  configs: EffectiveConfigs,
  audit: AuditLog,
  image: () => MetadataImage,
  superUsers: SuperUsers,
): Authorizer {
  if (!configs.hasAuthorizer) return openAuthorizer;
  const read = configs.ofBroker(emptyImage);
  return new StandardAuthorizer({
    acls: () => image().acls,
    superUsers: () => superUsers.current(),
    allowsWithoutAcls: read('allow.everyone.if.no.acl.found'),
    onDenial: (denial) => audit.denial(denial),
  });
}
