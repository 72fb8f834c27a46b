import './styles/theme.css';
import './styles/base.css';
import './styles/layout.css';
import './styles/components.css';
import { render } from 'preact';
import { App } from './app.tsx';

// Make the icon's URL absolute, because the browser would resolve a relative URL again for each view.
const icon = document.querySelector<HTMLLinkElement>('link[rel=icon]')!;
icon.setAttribute('href', icon.href);

render(<App />, document.getElementById('app')!);
