import { expect, test, vi } from 'vitest';
import type { MetadataImage, PartitionImage } from '#metadata';
import { checkClusterHealth } from './cluster-health.ts';

/** Builds metadata with fenced brokers, brokers with full disks, and a topic whose partitions have three replicas. */
function buildImage(
  fenced: readonly number[],
  partitions: readonly { leader: number; isr: readonly number[] }[],
  full: readonly number[] = [],
): MetadataImage {
  const images = partitions.map(
    (partition, index) => ({ partition: index, replicas: [1, 2, 3], addingReplicas: [], ...partition }) as unknown as PartitionImage,
  );
  const brokers = [1, 2, 3].map((id) => ({
    id,
    fenced: fenced.includes(id),
    directories: [`directory ${id}`],
    cordonedDirectories: full.includes(id) ? [`directory ${id}`] : [],
  }));
  return {
    brokers: { all: () => brokers },
    topics: { all: () => [{ name: 'orders', id: 'id', partitions: images }] },
  } as unknown as MetadataImage;
}

const healthyPartition = { leader: 1, isr: [1, 2, 3] };

test('a healthy cluster has no problems', () => {
  expect(checkClusterHealth(buildImage([], [healthyPartition, healthyPartition]), () => 2, [])).toEqual({
    trouble: undefined,
    brokersOutOfService: [],
    partitionsWithoutLeader: 0,
    partitionsBelowMinIsr: 0,
    partitionsUnderReplicated: 0,
  });
});

test('cluster health counts partitions with a problem, and names up to three of them', () => {
  const leaderless = Array.from({ length: 4 }, () => ({ leader: -1, isr: [] }));
  const image = buildImage([2, 3], [...leaderless, { leader: 1, isr: [1] }, { leader: 1, isr: [1, 2] }, healthyPartition]);

  expect(checkClusterHealth(image, () => 2, [])).toEqual({
    trouble:
      'brokers 2 and 3 are fenced; 4 partitions have no leader (orders-0, orders-1, orders-2, ...): "topic recover" shows the ways back; ' +
      '1 partition has fewer replicas in sync than min.insync.replicas (orders-4); 6 partitions have out-of-sync replicas',
    brokersOutOfService: [2, 3],
    partitionsWithoutLeader: 4,
    partitionsBelowMinIsr: 1,
    partitionsUnderReplicated: 6,
  });
});

test('a replica that a move is adding is no problem, but a missing old replica is', () => {
  const troubleOf = (isr: number[]) => {
    const moving = { leader: 1, replicas: [1, 2, 3, 4], addingReplicas: [4], isr };
    return checkClusterHealth(buildImage([], [moving]), () => 2, []).trouble;
  };

  expect(troubleOf([1, 2, 3])).toBeUndefined();
  expect(troubleOf([1, 2])).toBe('1 partition has out-of-sync replicas');
});

test('cluster health reports a missing controller first', () => {
  expect(checkClusterHealth(buildImage([], []), () => 1, ['the cluster has no controller']).trouble).toBe('the cluster has no controller');
});

test('cluster health reports brokers with full disks', () => {
  const troubleOf = (full: number[]) => checkClusterHealth(buildImage([], [healthyPartition], full), () => 1, []).trouble;

  expect(troubleOf([2])).toBe('broker 2 rejects new records because its disk is full');
  expect(troubleOf([1, 2, 3])).toBe('brokers 1, 2 and 3 reject new records because their disks are full');
});

test('min.insync.replicas is read once for all partitions of a topic that have the same replication factor', () => {
  const partitions = Array.from({ length: 100 }, () => ({ leader: 1, isr: [1] }));
  const minInsyncReplicas = vi.fn(() => 2);

  expect(checkClusterHealth(buildImage([], partitions), minInsyncReplicas, []).partitionsBelowMinIsr).toBe(100);

  expect(minInsyncReplicas).toHaveBeenCalledTimes(1);
});
