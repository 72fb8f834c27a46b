import type { JSX } from 'preact';
import { api, useLoad } from '../../api.ts';
import { LoadResult } from '../../components/load-result.tsx';
import { SettingsList } from '../../components/settings/settings-list.tsx';
import { ReplicationFactor } from './replication-factor.tsx';
import { findConsequences } from './setting-consequences.ts';
import type { TopicViewProps } from './types.ts';

export function SettingsView({ topic, onChanged }: TopicViewProps): JSX.Element {
  const { data, error, reload } = useLoad((signal) => api.getTopicConfig({ topic }, { signal }), [topic]);
  return (
    <>
      <ReplicationFactor topic={topic} onChanged={onChanged} />
      <LoadResult data={data} error={error} retry={reload} what="settings" needs="DESCRIBE_CONFIGS on the topic" />
      {data !== undefined && (
        <SettingsList
          settings={data.config}
          owner="topic"
          change={(name, value, { dryRun }) => api.updateTopicConfig({ topic, dryRun, config: { [name]: value } })}
          findConsequences={(name, value) => findConsequences(topic, data.config, name, value)}
          onChanged={() => {
            reload();
            onChanged();
          }}
        />
      )}
    </>
  );
}
