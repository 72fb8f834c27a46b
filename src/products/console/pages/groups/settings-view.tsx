import type { JSX } from 'preact';
import { api, useLoad } from '../../api.ts';
import { LoadResult } from '../../components/load-result.tsx';
import { SettingsList } from '../../components/settings/settings-list.tsx';

/** The settings of a group. Each type of group has different settings, and classic groups have no settings. */
export function SettingsView({ group, type }: { group: string; type: string }): JSX.Element {
  const { data, error, reload } = useLoad((signal) => api.getGroupConfig({ group }, { signal }), [group]);
  const settings = data?.config.filter(({ name }) => name.startsWith(`${type}.`)) ?? [];
  if (data !== undefined && settings.length === 0)
    return <p class="empty">A {type} group has no settings on the brokers. Its members have their own, such as session.timeout.ms.</p>;
  return (
    <>
      <LoadResult data={data} error={error} retry={reload} what="settings" needs="DESCRIBE_CONFIGS on the group" />
      {data !== undefined && (
        <SettingsList
          settings={settings}
          owner="group"
          read={async () => (await api.getGroupConfig({ group })).config}
          check={(config) => api.checkGroupConfig({ group, config })}
          change={(config, options) => api.updateGroupConfig({ group, config }, options)}
          onChanged={reload}
        />
      )}
    </>
  );
}
