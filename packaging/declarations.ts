/**
 * Reduces the compiler's type declarations to those that the entry points of the package need. Otherwise, a single type could pull in the
 * declarations of the whole program.
 */
import { dirname, posix } from 'node:path';

/** A top-level statement of a declaration file. */
interface Statement {
  readonly text: string;
  /** Undefined for statements that declare no name, such as `export default`. */
  readonly name: string | undefined;
}

/** A name that a file imports, or exports from another file. */
interface Link {
  readonly keyword: 'import' | 'export' | 'export type';
  readonly name: string;
  readonly alias: string;
  readonly specifier: string;
}

interface DeclarationFile {
  /** Lines such as `/// <reference lib="..." />`. They count only at the start of a file. */
  readonly directives: readonly string[];
  readonly statements: readonly Statement[];
  readonly links: readonly Link[];
  /** The files of `export * from`. */
  readonly reexported: readonly string[];
  readonly needed: Set<Statement | Link>;
}

const directive = /^\/\/\/ <reference lib=.*/gm;
const statementStart = /^(?=\/\*\*|export |declare |import |interface |type |class |abstract )/m;
const declaredName = /^(?:export )?(?:default )?(?:declare )?(?:abstract )?(?:class|interface|type|const|let|function) (\w+)/m;
const nameList = /^(import|export)( type)? \{([^}]*)\} from (['"])([^'"]+)\4;/;
const wholeFile = /^export (?:type )?\* from (['"])([^'"]+)\1;/;
const inlineImport = /\bimport\((['"])([^'"]+)\1\)\.(\w+)/g;

export class Declarations {
  readonly #readText: (path: string) => string;
  readonly #files = new Map<string, DeclarationFile>();

  /** @param readText returns the compiler's output for a path such as `embed/index.d.ts` */
  constructor(readText: (path: string) => string) {
    this.#readText = readText;
  }

  /** Includes everything in a file, such as `index.d.ts`. */
  includeFile(path: string): void {
    const { statements, links, reexported } = this.#read(path);
    for (const statement of statements) this.#include(path, statement);
    for (const link of links) if (link.keyword !== 'import') this.#include(path, link);
    for (const specifier of reexported) this.includeFile(findFile(specifier, path)!);
  }

  /** Whether a file declares a name, or exports it from another file. */
  isExported(path: string, name: string): boolean {
    return this.#findDeclaration(path, name) !== undefined;
  }

  /** Returns the text of each included file. */
  *print(): Generator<[path: string, text: string]> {
    for (const [path, { directives, statements, links, reexported, needed }] of this.#files) {
      if (needed.size === 0 && reexported.length === 0) continue;
      const lines = [
        ...directives,
        ...links.filter((link) => needed.has(link)).map((link) => this.#printLink(link, path)),
        ...reexported.map((specifier) => `export * from '${relativeImport(findFile(specifier, path)!, path)}';`),
        ...statements
          .filter((statement) => needed.has(statement))
          .map(({ text }) =>
            text.trimEnd().replaceAll(inlineImport, (_, _quote, specifier: string, name: string) => {
              const target = this.#resolve({ specifier, name }, path);
              return `import('${relativeImport(target.file, path)}').${target.name}`;
            }),
          ),
      ];
      yield [path, `${lines.join('\n')}\n`];
    }
  }

  #printLink(link: Link, path: string): string {
    const { file, name } = this.#resolve(link, path);
    return `${link.keyword} { ${name === link.alias ? name : `${name} as ${link.alias}`} } from '${relativeImport(file, path)}';`;
  }

  #include(path: string, item: Statement | Link): void {
    const { statements, links, needed } = this.#read(path);
    if (needed.has(item)) return;
    needed.add(item);
    if ('specifier' in item) {
      this.#includeTarget(item, path);
      return;
    }
    const code = item.text.replaceAll(/\/\*[\s\S]*?\*\//g, '');
    for (const [, , specifier, name] of code.matchAll(inlineImport)) this.#includeTarget({ specifier: specifier!, name: name! }, path);
    const words = new Set(code.match(/\w+/g));
    for (const other of statements) if (other.name !== undefined && words.has(other.name)) this.#include(path, other);
    for (const link of links) if (link.keyword === 'import' && words.has(link.alias)) this.#include(path, link);
  }

  #includeTarget(link: Pick<Link, 'specifier' | 'name'>, path: string): void {
    const { file, name } = this.#resolve(link, path);
    if (!file.endsWith('.d.ts')) return;
    const declared = this.#read(file).statements.filter((statement) => statement.name === name);
    if (declared.length === 0) throw new Error(`${file} does not declare ${name}, which ${path} imports`);
    for (const statement of declared) this.#include(file, statement);
  }

  /** Finds the file that declares a name. Returns the specifier itself for other packages. */
  #resolve({ specifier, name }: Pick<Link, 'specifier' | 'name'>, importer: string): { file: string; name: string } {
    const file = findFile(specifier, importer);
    if (file === undefined) return { file: specifier, name };
    return this.#findDeclaration(file, name) ?? { file, name };
  }

  #findDeclaration(file: string, name: string): { file: string; name: string } | undefined {
    const { statements, links, reexported } = this.#read(file);
    if (statements.some((statement) => statement.name === name)) return { file, name };
    const link = links.find(({ keyword, alias }) => keyword !== 'import' && alias === name);
    if (link !== undefined) return this.#resolve(link, file);
    for (const specifier of reexported) {
      const found = this.#findDeclaration(findFile(specifier, file)!, name);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  #read(path: string): DeclarationFile {
    let file = this.#files.get(path);
    if (file === undefined) this.#files.set(path, (file = parse(this.#readText(path))));
    return file;
  }
}

function parse(text: string): DeclarationFile {
  const [statements, links, reexported]: [Statement[], Link[], string[]] = [[], [], []];
  // A comment belongs to the statement after it.
  let comment = '';
  for (const part of text.replaceAll(directive, '').split(statementStart)) {
    const list = nameList.exec(part);
    const file = wholeFile.exec(part);
    if (part.startsWith('/**') && part.trimEnd().endsWith('*/')) {
      comment += part;
      continue;
    }
    if (list !== null) links.push(...parseNames(list));
    else if (file !== null) reexported.push(file[2]!);
    else if (!/^import ['"]|^export \{\};/.test(part) && part.trim() !== '')
      statements.push({ text: comment + part, name: declaredName.exec(part)?.[1] ?? /^import (?:type )?(?:\* as )?(\w+)/.exec(part)?.[1] });
    comment = '';
  }
  return { directives: text.match(directive) ?? [], statements, links, reexported, needed: new Set() };
}

function parseNames([, keyword, type, names, , specifier]: readonly (string | undefined)[]): Link[] {
  return names!
    .split(',')
    .map((each) => each.trim())
    .filter((each) => each !== '')
    .map((each) => {
      const isType = type !== undefined || each.startsWith('type ');
      const [name, alias = name] = each.replace(/^type /, '').split(' as ') as [string, string?];
      return { keyword: keyword === 'import' ? keyword : isType ? 'export type' : 'export', name, alias, specifier: specifier! };
    });
}

/** Returns the path of an imported declaration file; undefined for other packages. */
function findFile(specifier: string, importer: string): string | undefined {
  if (specifier.startsWith('.')) return posix.join(dirname(importer), specifier.replace(/\.ts$/, '.d.ts'));
  if (!specifier.startsWith('#')) return undefined;
  return specifier.endsWith('.ts') ? specifier.slice(1).replace(/\.ts$/, '.d.ts') : `${specifier.slice(1)}/index.d.ts`;
}

/** Returns the specifier with which a declaration file imports another one. */
function relativeImport(file: string, importer: string): string {
  if (!file.endsWith('.d.ts')) return file;
  const path = posix.relative(dirname(importer), file).replace(/\.d\.ts$/, '.js');
  return path.startsWith('.') ? path : `./${path}`;
}
