/** Whether a path names a pipe of the shell, such as `<(...)`. Only its first reader gets the content. */
export function namesPipe(path: string): boolean {
  return /^\/(dev\/stdin$|dev\/fd\/|proc\/self\/fd\/)/.test(path);
}
