import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeEach, describe, onTestFinished, vi } from 'vitest';
import { openObjectStore } from '#platform';
import { MemoryObjectStore } from '#simulated';
import { testObjectStore } from './support/object-store-contract.ts';

function openDirectory(retries = false) {
  const parent = fs.mkdtempSync(join(tmpdir(), 'bucket-'));
  onTestFinished(() => fs.rmSync(parent, { recursive: true }));
  return openObjectStore(pathToFileURL(join(parent, 'my bücket', '100%')).href, {}, { create: true, retries });
}

describe('memory', () => testObjectStore(async () => new MemoryObjectStore()));

describe('a directory', () => testObjectStore(() => openDirectory()));

describe('a directory, with retries', () => testObjectStore(() => openDirectory(true)));

describe('a directory without hard links', () => {
  beforeEach(() => void vi.spyOn(fs.promises, 'link').mockRejectedValue(Object.assign(new Error('no links'), { code: 'EPERM' })));
  afterEach(() => void vi.restoreAllMocks());
  testObjectStore(() => openDirectory(), { racesCanFail: true });
});
