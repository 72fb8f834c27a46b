import { openDialog } from '../open-dialog.tsx';
import type { Setting, SettingsListProps } from './types.ts';
import './settings.css';
import type { JSX } from 'preact';
import { explainSetting } from '#text';
import { useParameter } from '../../router.tsx';
import { useMayChange } from '../../server.ts';
import { SearchField } from '../search-field.tsx';
import { WithCode } from '../with-code.tsx';
import { SettingDialog } from './setting-dialog.tsx';
import { rankOf } from './setting-values.ts';

/** The settings of a topic, group or broker: changed ones first, with their defaults and documentation. */
export function SettingsList(props: SettingsListProps): JSX.Element {
  const { settings, owner, onChanged } = props;
  const [search, setSearch] = useParameter('search');
  const text = search.toLowerCase();
  const found = settings.filter(({ name, documentation }) => `${name} ${documentation}`.toLowerCase().includes(text));
  found.sort((a, b) => rankOf(a.name) - rankOf(b.name));
  const groups = Map.groupBy(found, ({ source }) =>
    source === owner ? 'Changed' : source === 'default' ? 'Defaults' : 'Set on the brokers',
  );
  return (
    <>
      <div class="toolbar">
        <SearchField things="settings" value={search} onChange={setSearch} />
      </div>
      {found.length === 0 && <p class="empty">No setting matches the search.</p>}
      {(['Changed', 'Set on the brokers', 'Defaults'] as const).map((title) => {
        const group = groups.get(title);
        if (group === undefined) return null;
        return (
          <section key={title}>
            <h2>{title}</h2>
            <ul class="settings">
              {group.map((setting) => (
                <SettingItem
                  key={setting.name}
                  setting={setting}
                  isChanged={setting.source === owner}
                  edit={() => openDialog(<SettingDialog {...props} setting={setting} />, onChanged)}
                />
              ))}
            </ul>
          </section>
        );
      })}
    </>
  );
}

function SettingItem({ setting, isChanged, edit }: { setting: Setting; isChanged: boolean; edit(): void }): JSX.Element {
  const { name, value, default: defaultValue, source, readOnly, sensitive, documentation } = setting;
  const mayChange = useMayChange() && !readOnly;
  const words = explainSetting(name, value);
  return (
    <li>
      <div>
        <code class="name">{name}</code>
        {documentation !== null && (
          <p class="muted">
            <WithCode text={documentation} />
          </p>
        )}
      </div>
      <div class="value">
        <code>{sensitive ? 'secret' : value || 'none'}</code>
        {words !== undefined && <span>{words}</span>}
        {isChanged && <span class="muted">Default: {explainSetting(name, defaultValue) ?? (defaultValue || 'none')}</span>}
        {!isChanged && source !== 'default' && source !== null && <span class="muted">Set in: {source}</span>}
      </div>
      {mayChange && (
        <button type="button" class="plain" aria-label={`Change ${name}`} onClick={edit}>
          Change
        </button>
      )}
    </li>
  );
}
