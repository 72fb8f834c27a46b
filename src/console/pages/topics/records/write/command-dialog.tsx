import { baseUrl } from '../../../../connection/base-url.ts';
import './write.css';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { api, useLoad } from '../../../../api.ts';
import { copyText } from '../../../../components/copy-button.tsx';
import { Dialog } from '../../../../components/dialog.tsx';
import { ErrorNotice } from '../../../../components/error-notice.tsx';
import { SelectField } from '../../../../components/field.tsx';
import { notify } from '../../../../components/toasts.tsx';
import { useServer } from '../../../../server.ts';
import type { ShownRecord } from '../shown-record.ts';
import { type CommandTool, createCommand } from './commands.ts';

const tools: Readonly<Record<CommandTool, string>> = {
  curl: 'curl',
  kcat: 'kcat',
  kafkajs: 'kafkajs (JavaScript)',
  'kafka-lite-cluster': 'kafka-lite-cluster',
};

/** Shows a command that writes the same records, to copy it. */
export default function CommandDialog({ records, onClose }: { records: readonly ShownRecord[]; onClose(): void }): JSX.Element {
  const server = useServer();
  const [tool, setTool] = useState<CommandTool>('curl');
  const { data, error } = useLoad((signal) => api.listBrokers({}, { signal }), []);
  const running = data?.brokers.filter(({ fenced }) => !fenced) ?? [];
  const bootstrap = running.map(({ host, port }) => (host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`)).join(',');
  const { command, reason } = tryToCreate(tool, records, bootstrap);
  return (
    <Dialog
      title="Copy as command"
      action="Copy"
      isWide
      isComplete={command !== undefined && data !== undefined}
      submit={() => copyText(command!).then(() => notify('Copied.'))}
      onClose={onClose}
    >
      <SelectField label="Tool" value={tool} options={tools} onChange={(value) => setTool(value as CommandTool)} />
      <ErrorNotice error={error} />
      {reason !== undefined && <p class="notice warning">{reason}</p>}
      {command !== undefined && data !== undefined && (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users scroll long commands with the arrow keys
        <pre class="command" tabIndex={0}>
          {command}
        </pre>
      )}
      <p class="muted">
        The command writes the same key, value and headers. The key determines the partition.
        {typeof server?.user === 'string' && ' The cluster requires a login. Add yours to the command.'}
      </p>
    </Dialog>
  );
}

function tryToCreate(tool: CommandTool, records: readonly ShownRecord[], bootstrap: string): { command?: string; reason?: string } {
  try {
    return { command: createCommand(tool, records, { url: baseUrl, bootstrap }) };
  } catch (error) {
    return { reason: (error as Error).message };
  }
}
