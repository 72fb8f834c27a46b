import type { AllParts } from './construction-steps.ts';
import { clearBackoffOfRegisteredBrokers } from './replicas/replication-peers.ts';
import { readConnectionLimits } from './settings.ts';

/** Subscribes the parts of a broker to the metadata log. Raft calls its listeners in this order. */
export function listenToMetadataLog(parts: AllParts): void {
  const { raft, loader, controller, events, goals, backup, membership } = parts;
  listenToImages(parts);
  loader.setSnapshotWriter(raft);
  // Before the controller, which reads the new image to respond to a committed change.
  raft.addListener(loader);
  raft.addListener(controller);
  // After the controller, because goals and backup ask it whether it is active.
  raft.addListener({
    handleCommit() {},
    handleSnapshot() {},
    handleLeaderChange: ({ leaderId }) => {
      events.addController(leaderId);
      goals.handleLeaderChange();
      backup.update();
      membership.handleControllerChange(leaderId);
    },
  });
}

/** All parts that get each metadata image, in order. `image()` already returns the new image when the first one is called. */
function listenToImages(parts: AllParts): void {
  const { loader, configs, servers, membership, catchUpGate } = parts;
  loader.onImage((image, delta) => {
    // Limits for clients. They depend only on the image.
    parts.clientLogins.applyCredentials(image.scramCredentials);
    parts.quotas.apply(image);

    // Before the catch-up check, the backup and the features, because they use the replicas, whose roles start to change here.
    parts.replicaManager.apply(image, delta);
    for (const server of servers) server.updateLimits(readConnectionLimits(configs, image, server.listener.name));
    // Count ISR changes and elections only after this broker has registered. Before that, it replays old changes from the metadata log.
    if (membership.isRegisteredIn(image)) parts.telemetry.changes.note(delta, image);
    parts.status.catchUp.update();
    parts.backup.update();
    parts.events.addMetadataChange(delta);

    // Before the dead broker detector, because it connects to a broker that has just registered.
    clearBackoffOfRegisteredBrokers(parts.client, delta);
    parts.features.apply(image, delta);

    // Skip the old topics and registrations that this broker reads while it catches up with the metadata log.
    if (!catchUpGate.isOpen) return;
    parts.newTopics.trackNewTopics(delta);
    membership.deadBrokerDetector.brokersChanged(delta);
  });
}
