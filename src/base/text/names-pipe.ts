/** Whether a path refers to a shell pipe, such as the result of `<(...)`. A pipe can be read only once. */
export function namesPipe(path: string): boolean {
  return /^\/(dev\/stdin$|dev\/fd\/|proc\/self\/fd\/)/.test(path);
}
