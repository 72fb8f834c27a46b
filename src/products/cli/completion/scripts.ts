import { CliError } from '../cli-error.ts';
import { exitCodes } from '../exit-codes.ts';

const suggestCommand = 'kafka-lite-cluster complete --';

/** The completion script of each shell. The scripts never evaluate the typed words, but pass them to this program unchanged. */
const completionScripts = {
  bash: `_kafka_lite_cluster() {
  local word about
  COMPREPLY=()
  while IFS=$'\\t' read -r word about; do
    COMPREPLY+=("$word")
  done < <(${suggestCommand} "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -o default -F _kafka_lite_cluster kafka-lite-cluster
`,
  // If this script is in $fpath, zsh runs it to complete a word. If a user sources the script, it only registers the completion function.
  zsh: `#compdef kafka-lite-cluster
_kafka-lite-cluster() {
  local -a found
  local word about
  while IFS=$'\\t' read -r word about; do
    found+=("\${word//:/\\\\:}\${about:+:$about}")
  done < <(${suggestCommand} "\${(@)words[2,CURRENT]}" 2>/dev/null)
  if (( $#found )); then _describe kafka-lite-cluster found; else _files; fi
}
if [[ "\${funcstack[1]}" = _kafka-lite-cluster ]]; then _kafka-lite-cluster; else compdef _kafka-lite-cluster kafka-lite-cluster; fi
`,
  fish: `function __kafka_lite_cluster
  set -l found (${suggestCommand} (commandline -opc)[2..-1] (commandline -ct) 2>/dev/null)
  if set -q found[1]
    printf '%s\\n' $found
  else
    __fish_complete_path (commandline -ct)
  end
end
complete -c kafka-lite-cluster -f -a '(__kafka_lite_cluster)'
`,
  pwsh: `Register-ArgumentCompleter -Native -CommandName kafka-lite-cluster -ScriptBlock {
  param($wordToComplete, $commandAst, $cursorPosition)
  $words = @($commandAst.CommandElements | Select-Object -Skip 1 | ForEach-Object { $_.ToString() })
  # In this mode, all versions of PowerShell pass "" as an empty argument.
  $PSNativeCommandArgumentPassing = 'Legacy'
  if ($wordToComplete -eq '') { $words += '""' }
  ${suggestCommand.replace('--', '"--"')} @words 2>$null | ForEach-Object {
    $word, $about = $_ -split "\`t", 2
    [System.Management.Automation.CompletionResult]::new($word, $word, 'ParameterValue', $(if ($about) { $about } else { $word }))
  }
}
`,
} as const;

export const supportedShells: readonly string[] = Object.keys(completionScripts);

/** @throws CliError for an unsupported shell */
export function completionScript(shell: string): string {
  const script = shell === 'powershell' ? completionScripts.pwsh : completionScripts[shell as keyof typeof completionScripts];
  if (script === undefined) throw new CliError(`Unsupported shell ${shell}. Use ${supportedShells.join(', ')}.`, exitCodes.usage);
  return script;
}
