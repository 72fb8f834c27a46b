import { type Extensions, type Field, Message, type Named, type ProtoFile } from '../definitions.ts';
import { protobufLimits } from '../limits.ts';

/** One component of a dotted package name. Several files can share this object. */
export class Package {
  readonly parent: Package | undefined;
  readonly members = new Map<string, Named | Package>();

  constructor(parent: Package | undefined) {
    this.parent = parent;
  }
}

/** The names in all files of a schema, as a tree. */
export class Symbols implements Extensions {
  readonly #root = new Package(undefined);
  readonly #packages = new Map<ProtoFile, Package>();
  /**
   * Extensions, keyed by the name of the extended message. The key is not the message object, because two objects can have the same name.
   * This happens when a schema reference replaces a built-in file, but other built-in files still use the original.
   */
  readonly #extensions = new Map<string, Map<number, Field>>();

  /** Finds or creates the package of a file. A new package replaces any other definition with the same name. */
  packageOf(file: ProtoFile): Package {
    let found = this.#packages.get(file);
    if (found !== undefined) return found;
    found = this.#root;
    for (const part of file.package === '' ? [] : file.package.split('.')) {
      if (!(found.members.get(part) instanceof Package)) found.members.set(part, new Package(found));
      found = found.members.get(part) as Package;
    }
    this.#packages.set(file, found);
    return found;
  }

  /** Adds a file that was already linked with another symbol table. */
  addLinked(file: ProtoFile): void {
    const { members } = this.packageOf(file);
    for (const named of [...file.messages, ...file.enums, ...file.extensions]) if (!members.has(named.name)) members.set(named.name, named);
    for (const extension of file.allExtensions) this.addExtension(extension);
  }

  addExtension(field: Field): void {
    if (field.extendee === undefined) return;
    const { fullName } = field.extendee;
    this.#extensions.set(fullName, (this.#extensions.get(fullName) ?? new Map()).set(field.number, field));
  }

  extensionByNumber(message: Message, number: number): Field | undefined {
    return this.#extensions.get(message.fullName)?.get(number);
  }

  find(fullName: string): Named | undefined {
    return fullName.length > protobufLimits.maxNameLength ? undefined : descend(this.#root, fullName.split('.'));
  }

  /** Resolves a name as Protobuf does: in the innermost scope first. A leading dot means a full name. */
  resolve<Found extends Named>(
    name: string,
    file: ProtoFile,
    message: Message | undefined,
    accepts: (named: Named | undefined) => named is Found,
  ): Found | undefined {
    const isFull = name.startsWith('.');
    const parts = name.slice(isFull ? 1 : 0).split('.');
    let scope: Message | Package | undefined = isFull ? this.#root : (message ?? this.packageOf(file));
    while (scope !== undefined) {
      const found = descend(scope, parts);
      if (accepts(found)) return found;
      scope = scope.parent ?? (scope instanceof Message ? this.packageOf(file) : undefined);
    }
    return undefined;
  }
}

function descend(scope: Message | Package, parts: readonly string[]): Named | undefined {
  let found: Named | Package | undefined = scope;
  for (const part of parts) {
    if (!(found instanceof Message || found instanceof Package)) return undefined;
    found = found.members.get(part);
  }
  return found instanceof Package ? undefined : found;
}
