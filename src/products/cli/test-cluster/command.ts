import { exitCodesHelp } from '../exit-codes.ts';
import type { Command } from '../parser.ts';

/** Adds the `test-cluster` command. */
export function addTestClusterCommand(program: Command): void {
  program
    .command('test-cluster', { hidden: true })
    .description('run a cluster that a test library controls through stdin and stdout')
    .addHelpText(
      'after',
      `
Write one JSON request per line. Each request gets one line of JSON, with its "id" and "result" or "error".
The cluster stops when stdin closes, so it never outlives the tests. The packages for Python and Java use this command.
To run several clusters in one process, add a name to each request, as in "cluster":2.

Requests:
  {"command":"start","options":{"brokers":3,"topics":{"orders":2}}}  start the cluster, with the options of startCluster()
  {"command":"stopBroker","broker":2}                                run an operation; docs/reference/test-operations.md lists them
  {"command":"addedTopics"}                                          get the topics that a reset would lose
  {"command":"clientSettings","user":"alice"}                        get the login and the CA for clients, with the option security
  {"command":"request","method":"GET","path":"/v1/groups"}           call the HTTP API on a running broker, and get its JSON as text
  {"command":"beginRun","explore":{}}                                explore a test, with further requests until endRun
  {"command":"stop"}                                                 stop the cluster, and keep the process
  {"command":"close"}                                                stop all clusters and exit, without a response
${exitCodesHelp({ 0: 'stdin was closed, or the request was close', 3: null, 4: null })}`,
    )
    .runs(async () => (await import('./run-test-cluster.ts')).runTestCluster);
}
