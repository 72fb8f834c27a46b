/** Creates a command that sends JSON. Does not use `curl --json`, which needs curl 7.82 or later. */
export function curlCommand(url: string, json: string): string {
  return `curl ${url} -H 'content-type: application/json' -d '${json}'`;
}
