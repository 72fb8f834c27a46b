/** Quotes a word for a command that the user can copy, unless it needs no quotes. */
export function quoteForShell(word: string, system: NodeJS.Platform = process.platform): string {
  if (system !== 'win32') return /^[\w@%+=:,./[\]-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
  if (/^[\w+=:./\\~-]+$/.test(word)) return word;
  // cmd.exe and PowerShell both understand double quotes. PowerShell, the default shell, needs single quotes for its special characters.
  return /["$`]/.test(word) ? `'${word.replaceAll("'", "''")}'` : `"${word}"`;
}
