import type { JSX } from 'preact';
import { api, useLoad } from '../../api.ts';
import { LoadResult } from '../../components/load-result.tsx';
import { SettingsList } from '../../components/settings/settings-list.tsx';
import { ReplicationFactor } from './replication-factor.tsx';
import type { TopicViewProps } from './types.ts';

export function SettingsView({ topic, onChanged }: TopicViewProps): JSX.Element {
  const read = async (signal?: AbortSignal) => (await api.getTopicConfig({ topic }, signal && { signal })).config;
  const { data, error, reload } = useLoad((signal) => Promise.all([api.getTopic({ topic }, { signal }), read(signal)]), [topic]);
  return (
    <>
      <ReplicationFactor topic={topic} onChanged={onChanged} />
      <LoadResult data={data} error={error} retry={reload} what="settings" needs="DESCRIBE_CONFIGS on the topic" />
      {data !== undefined && (
        <SettingsList
          topicId={data[0].id}
          settings={data[1]}
          owner="topic"
          read={read}
          check={(config) => api.checkTopicConfig({ topic, config })}
          change={(config, options) => api.updateTopicConfig({ topic, config }, options)}
          onChanged={() => {
            reload();
            onChanged();
          }}
        />
      )}
    </>
  );
}
