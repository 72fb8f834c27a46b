/** Where a cluster keeps its `Ownership`: in the metadata log, and before its first upload in a file of the restore. */
import type { Ownership } from '#bucket';
import { bucketOwnershipConfig, clusterConfigRecords, type MetadataImage } from '#metadata';
import { type Disk, readTextIfExists } from '#platform';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { ownFiles } from '#storage/format/own-files.ts';

/** What `--restore-if-empty` leaves in a data directory. */
export interface StoredClaim {
  readonly token: string;
  /** Undefined until the claim is written. */
  readonly ownership?: Ownership;
  /** The restored cluster; undefined if the cluster starts empty. */
  readonly clusterId?: string;
}

export function readOwnership({ configs }: MetadataImage): Ownership | undefined {
  const text = configs.of('broker', '').get(bucketOwnershipConfig);
  return text === undefined ? undefined : JSON.parse(text);
}

export function ownershipRecords(image: MetadataImage, ownership: Ownership): MetadataRecord[] {
  return clusterConfigRecords(image, bucketOwnershipConfig, JSON.stringify(ownership));
}

export function readClaim(disk: Disk, directory: string): StoredClaim | undefined {
  const text = readTextIfExists(disk, `${directory}/${ownFiles.bucketClaim}`);
  return text === undefined ? undefined : JSON.parse(text);
}

export async function saveClaim(disk: Disk, directory: string, claim: StoredClaim): Promise<void> {
  disk.makeDirectory(directory);
  await disk.replace(`${directory}/${ownFiles.bucketClaim}`, Buffer.from(JSON.stringify(claim)));
}
