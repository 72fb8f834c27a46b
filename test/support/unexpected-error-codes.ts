/**
 * Finds the lines in a broker's log that report an error code which Kafka clients do not expect (K1). If there are any, this process will
 * exit with 1, because some campaigns ignore errors while they stop their brokers.
 */
export function checkErrorCodes(brokerLog: string): string[] {
  const lines = brokerLog.split('\n').filter((line) => line.includes('which Kafka clients do not expect'));
  if (lines.length > 0)
    process.once('exit', () => {
      console.error(`FAILED K1: ${lines.slice(0, 10).join('\n')}`);
      process.exitCode = 1;
    });
  return lines;
}
