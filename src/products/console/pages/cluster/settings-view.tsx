import type { JSX } from 'preact';
import { api, useLoad } from '../../api.ts';
import { SelectField } from '../../components/field.tsx';
import { LoadResult } from '../../components/load-result.tsx';
import { SettingsList } from '../../components/settings/settings-list.tsx';
import type { Setting } from '../../components/settings/types.ts';
import { useParameter } from '../../router.tsx';

/** Shows the settings of one broker, or the cluster-wide defaults, which apply to each broker that has no value of its own. */
export function BrokerSettingsView(): JSX.Element {
  const [broker, setBroker] = useParameter('broker');
  const { data: list } = useLoad((signal) => api.listBrokers({}, { signal }), []);
  const { data, error, reload } = useLoad(
    (signal) => (broker === '' ? readSharedSettings(signal) : readBrokerSettings(broker, signal)),
    [broker],
  );
  const names = Object.fromEntries((list?.brokers ?? []).map(({ id }) => [id, `Broker ${id}`]));
  return (
    <>
      <div class="settings-owner">
        <SelectField
          label="Settings of"
          hint={broker === '' ? 'Apply to all brokers without a value of their own.' : 'Override the values for all brokers.'}
          value={broker}
          options={{ '': 'All brokers', ...names }}
          onChange={setBroker}
        />
      </div>
      <LoadResult data={data} error={error} retry={reload} what="settings" needs="DESCRIBE_CONFIGS on the cluster" />
      {data !== undefined && (
        <SettingsList
          key={broker}
          settings={data}
          owner={broker === '' ? 'all brokers' : 'broker'}
          read={async () => (await (broker === '' ? api.getClusterConfig() : api.getBrokerConfig({ broker }))).config}
          check={(config) => (broker === '' ? api.checkClusterConfig({ config }) : api.checkBrokerConfig({ broker, config }))}
          change={(config, options) =>
            broker === '' ? api.updateClusterConfig({ config }, options) : api.updateBrokerConfig({ broker, config }, options)
          }
          onChanged={reload}
        />
      )}
    </>
  );
}

async function readBrokerSettings(broker: string, signal: AbortSignal): Promise<Setting[]> {
  return (await api.getBrokerConfig({ broker }, { signal })).config;
}

/**
 * Reads the cluster-wide broker settings. Kafka lists only the cluster-wide settings that were changed. The other settings and the
 * documentation are read from one running broker.
 */
async function readSharedSettings(signal: AbortSignal): Promise<Setting[]> {
  const [{ config: changed }, { brokers }] = await Promise.all([api.getClusterConfig({}, { signal }), api.listBrokers({}, { signal })]);
  const example = brokers.find(({ fenced }) => !fenced);
  const settings = example === undefined ? [] : await readBrokerSettings(String(example.id), signal);
  // Skip read-only settings, such as node.id, because they describe only this broker.
  const shareable = settings.filter(({ readOnly }) => !readOnly);
  return shareable.map((setting) => {
    const shared = changed.find(({ name }) => name === setting.name);
    if (shared !== undefined) return { ...setting, ...shared, documentation: setting.documentation };
    return setting.source === 'broker' ? { ...setting, value: setting.default, source: 'default' } : setting;
  });
}
