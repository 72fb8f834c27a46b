/** A setup file of Vitest: gives all simulated disks of a project the personality in its variable DISK_PERSONALITY. */
import { diskPersonalityNames, SharedDiskState } from '#simulated';

const personality = diskPersonalityNames.find((name) => name === process.env['DISK_PERSONALITY']);
if (personality === undefined) throw new Error(`Set DISK_PERSONALITY to one of ${diskPersonalityNames.join(', ')}`);
SharedDiskState.defaultPersonality = personality;
