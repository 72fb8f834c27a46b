import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { AclPatternType } from '#protocol';
import { createUuid } from '../testing.ts';
import { type AccessControlEntry, Acls, aclContentKey, aclRecord } from './acls.ts';
import { applyRecords } from './image-builder.ts';
import { imageToRecords } from './records.ts';

function acl(id: number, patternType: AclPatternType, resourceName: string): AccessControlEntry {
  const rest = { principal: 'User:alice', host: '*', operation: 'read', permission: 'allow' } as const;
  return { id: createUuid(id), resourceType: 'topic', resourceName, patternType, ...rest };
}

function ids(acls: readonly AccessControlEntry[]): string[] {
  return acls.map(({ id }) => id).sort();
}

const names = fc.constantFrom('*', 'o', 'or', 'orders', 'orders-eu', 'payments', 'constructor');

test('ACLs with very long names are found by their content, with keys that do not repeat the names', () => {
  const [stored, other] = ['a', 'b'].map((end, id) => acl(id, 'literal', end.padStart(32_767, 'x')));

  const acls = Acls.empty.with(new Map([[stored!.id, stored]]));

  expect([acls.idOf(aclContentKey(stored!)), acls.idOf(aclContentKey(other!))]).toEqual([stored!.id, undefined]);
  expect(aclContentKey(stored!).length).toBeLessThan(2000);
});

test('an indexed lookup of the ACLs for a topic finds the same ACLs as a scan over all ACLs', async () => {
  const changes = fc.array(
    fc.record({
      id: fc.nat({ max: 12 }),
      patternType: fc.constantFrom('literal' as const, 'prefixed' as const),
      name: names,
      remove: fc.boolean(),
    }),
  );
  await fc.assert(
    fc.property(changes, fc.integer({ min: 1, max: 4 }), names, (history, batch, topic) => {
      const all = new Map<string, AccessControlEntry>();
      let acls = Acls.empty;
      for (let start = 0; start < history.length; start += batch) {
        const changed = new Map<string, AccessControlEntry | undefined>();
        for (const { id, patternType, name, remove } of history.slice(start, start + batch)) {
          const entry = acl(id, patternType, name);
          changed.set(entry.id, remove ? undefined : entry);
          if (remove) all.delete(entry.id);
          else all.set(entry.id, entry);
        }
        acls = acls.with(changed);
      }

      const matches = ({ patternType, resourceName }: AccessControlEntry) =>
        patternType === 'literal' ? resourceName === topic || resourceName === '*' : topic.startsWith(resourceName);
      expect(ids(acls.matching('topic', topic))).toEqual(ids([...all.values()].filter(matches)));
      expect(ids(acls.ofType('topic'))).toEqual(ids([...all.values()]));
      expect(acls.size).toBe(all.size);
      expect(acls.matching('group', topic)).toEqual([]);
    }),
  );
});

test('an ACL with an operation that this version does not know stays in snapshots', () => {
  const known = aclRecord(acl(1, 'literal', 'orders'));
  const unknown = { ...known, value: { ...known.value, id: createUuid(2), operation: 99 } } as typeof known;

  const image = applyRecords([known, unknown]);

  expect(ids(image.acls.all())).toEqual([createUuid(1)]);
  expect([...imageToRecords(image)]).toEqual([known, unknown]);
  expect([...imageToRecords(applyRecords([{ name: 'RemoveAccessControlEntryRecord', value: { id: createUuid(2) } }], {}, image))]).toEqual([
    known,
  ]);
});
