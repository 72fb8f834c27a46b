import { CliError } from '../../cli-error.ts';
import { type ExitCode, exitCodes } from '../../exit-codes.ts';
import { print } from '../../print.ts';
import { keepProcessAlive } from '../../signals.ts';
import { aclsTool } from './acls.ts';
import { apiVersionsTool, clusterTool, cubTool, groupsTool, quorumTool } from './cluster.ts';
import { configsTool } from './configs.ts';
import { consumerTool, producerTool } from './console.ts';
import { serverStartTool, storageTool } from './server.ts';
import { type Tool, ToolArguments, UnsupportedError } from './tool.ts';
import { topicsTool } from './topics.ts';

/** The tools of other Kafka images. A string is the command of this program that replaces an unsupported tool. */
export const tools: Readonly<Record<string, Tool | string>> = {
  cub: cubTool,
  'kafka-acls': aclsTool,
  'kafka-broker-api-versions': apiVersionsTool,
  'kafka-cluster': clusterTool,
  'kafka-configs': configsTool,
  'kafka-console-consumer': consumerTool,
  'kafka-console-producer': producerTool,
  'kafka-consumer-groups': groupsTool,
  'kafka-metadata-quorum': quorumTool,
  'kafka-server-start': serverStartTool,
  'kafka-storage': storageTool,
  'kafka-topics': topicsTool,
  'kafka-delete-records': '',
  'kafka-features': '',
  'kafka-get-offsets': 'consume',
  'kafka-leader-election': '',
  'kafka-log-dirs': 'doctor',
  'kafka-reassign-partitions': '',
  'kafka-run-class': '',
};

/**
 * Runs a tool of another Kafka image, with Kafka's output. Without a name, prints the names of all tools, for the build of the image.
 * @param runOwn runs a command of this program
 * @throws CliError with exit code 1, which Kafka's tools use for every failure
 */
export async function runTool(
  [name, ...args]: readonly string[],
  runOwn: (args: readonly string[]) => Promise<ExitCode>,
): Promise<ExitCode> {
  if (name === undefined) {
    print(`${Object.keys(tools).join('\n')}\n`);
    return exitCodes.ok;
  }
  const tool = Object.hasOwn(tools, name) ? tools[name]! : '';
  const advice = ['See: kafka-lite-cluster', typeof tool === 'string' ? tool : tool.ownCommand, '--help'].filter(Boolean).join(' ');
  if (typeof tool === 'string') throw new CliError(`${name} is not supported in this image. ${advice}`);
  const options = `Options of ${name} in this image: ${tool.options.replace(/[^ =]+/g, (option) => (option.length > 1 ? `--${option}` : `-${option}`))}`;
  if (args.includes('--help')) {
    print(`${options}\n${advice}\n`);
    return exitCodes.ok;
  }
  // The timers of a tool that waits for a broker do not keep the process alive.
  const releaseProcess = keepProcessAlive();
  try {
    const own = await tool.run(new ToolArguments(args, tool.options));
    return own === undefined || (await runOwn(own)) === exitCodes.ok ? exitCodes.ok : exitCodes.failed;
  } catch (error) {
    if (error instanceof UnsupportedError) throw new CliError(`${name}: ${error.message}. ${advice}`, exitCodes.failed, { help: options });
    throw error instanceof CliError ? new CliError(`${name}: ${error.message}`, exitCodes.failed, { cause: error }) : error;
  } finally {
    releaseProcess();
  }
}
