import { exitCodesHelp } from '../exit-codes.ts';
import type { Command } from '../parser.ts';

/** Adds the `completion` command. */
export function addCompletionCommand(program: Command): void {
  program
    .command('completion <shell>')
    .description('print the completion script for bash, zsh, fish or pwsh')
    .addHelpText(
      'after',
      `
Examples:
  kafka-lite-cluster completion bash > ~/.local/share/bash-completion/completions/kafka-lite-cluster
  source <(kafka-lite-cluster completion zsh)
  kafka-lite-cluster completion fish > ~/.config/fish/completions/kafka-lite-cluster.fish
  kafka-lite-cluster completion pwsh | Out-String | Invoke-Expression
Topic and group names come from the cluster specified by -b or KAFKA_BOOTSTRAP_SERVERS.
${exitCodesHelp({ 3: null, 4: null })}`,
    )
    .runs(async () => (await import('./index.ts')).printCompletion);
}
