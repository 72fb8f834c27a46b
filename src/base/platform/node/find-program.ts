import fs from 'node:fs';

/**
 * Finds out whether a program can be started, by the rules of execvp(3) on Linux and macOS.
 * @param name a path, or a name to search for
 * @param searchPath the PATH variable: directories separated by colons
 */
export function findProgram(name: string, searchPath: string): 'found' | 'missing' | 'not executable' {
  if (name === '') return 'missing';
  const paths = name.includes('/') ? [name] : searchPath.split(':').map((directory) => `${directory || '.'}/${name}`);
  let result: 'missing' | 'not executable' = 'missing';
  for (const path of paths) {
    try {
      fs.accessSync(path, fs.constants.X_OK);
      if (fs.statSync(path).isFile()) return 'found';
      result = 'not executable';
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EACCES') result = 'not executable';
    }
  }
  return result;
}
