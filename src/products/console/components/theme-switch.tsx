import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { Select } from './select.tsx';

const storageKey = 'theme';
const themes = { system: 'System theme', light: 'Light theme', dark: 'Dark theme' };

/** Switches between the light theme, the dark theme and that of the operating system. */
export function ThemeSwitch(): JSX.Element {
  const [theme, setTheme] = useState(() => localStorage.getItem(storageKey) ?? 'system');
  useEffect(() => {
    localStorage.setItem(storageKey, theme);
    document.documentElement.dataset['theme'] = theme;
  }, [theme]);
  return <Select aria-label="Theme" value={theme} options={themes} onChange={setTheme} />;
}
