/**
 * Reads a password from the text of a file or a variable. Line ends and blank lines around it are never part of it.
 * @returns also a `problem` if the rest is probably not what the user meant. Refuse such a text as a new password
 */
export function parsePassword(text: string): { readonly password: string; readonly problem: string | undefined } {
  const password = text.replace(/^\s*[\r\n]|[\r\n]\s*$/g, '');
  if (password.trim() === '') return { password, problem: 'the password is empty' };
  if (/[\r\n]/.test(password)) return { password, problem: 'the password has several lines' };
  return { password, problem: password === password.trim() ? undefined : 'the password starts or ends with a space' };
}
