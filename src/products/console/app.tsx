import type { ComponentType, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { api, useLoad } from './api.ts';
import { ErrorNotice } from './components/error-notice.tsx';
import { Icon, type IconName } from './components/icon.tsx';
import { OpenedDialog } from './components/open-dialog.tsx';
import { Shortcuts } from './components/shortcuts/shortcuts.tsx';
import { ThemeSwitch } from './components/theme-switch.tsx';
import { Toasts } from './components/toasts.tsx';
import { pathPrefix } from './connection/base-url.ts';
import { BrokerBanner } from './connection/broker-banner.tsx';
import { usePolledHealth } from './connection/health.tsx';
import iconUrl from './icon.svg';
import { LoginDialog } from './login/login-dialog.tsx';
import { UserMenu } from './login/user-menu.tsx';
import { Link, navigate, type PageProps, useLocation } from './router.tsx';
import { HealthContext, type Server, ServerContext, useServer } from './server.ts';

interface Page {
  /** The name of the page. It is the first part of the page's path, and also the name of its icon. */
  readonly name: IconName;
  readonly title: string;
  /** Loads the code of the page on demand, so that the first page appears sooner. */
  load(): Promise<{ readonly default: ComponentType<PageProps> }>;
}

const pages: readonly Page[] = [
  { name: 'overview', title: 'Overview', load: () => import('./pages/overview/overview-page.tsx') },
  { name: 'topics', title: 'Topics', load: () => import('./pages/topics/topics-page.tsx') },
  { name: 'schemas', title: 'Schemas', load: () => import('./pages/schemas/schemas-page.tsx') },
  { name: 'groups', title: 'Groups', load: () => import('./pages/groups/groups-page.tsx') },
  { name: 'transactions', title: 'Transactions', load: () => import('./pages/transactions/transactions-page.tsx') },
  { name: 'clients', title: 'Clients', load: () => import('./pages/clients/clients-page.tsx') },
  { name: 'cluster', title: 'Cluster', load: () => import('./pages/cluster/cluster-page.tsx') },
  { name: 'access', title: 'Access', load: () => import('./pages/access/access-page.tsx') },
];

/** The server's description is polled, because its first request may fail, and because brokers join and leave. */
const serverRefreshMs = 10_000;

/** Delay before the other pages are preloaded, so that the first page can load first. */
const loadMoreAfterMs = 3_000;

/** Preloads the other pages, because their files become unavailable if the broker that serves the console stops. */
async function loadMore({ brokers, features }: Server): Promise<void> {
  if (features.includes('activity')) (await import('./pages/cluster/activity/events.ts')).recordEvents();
  if (brokers.length > 1) await Promise.all(pages.map(({ load }) => load()));
  if (features.includes('faults')) await import('./components/plot/plot.tsx');
}

export function App(): JSX.Element {
  const { path } = useLocation();
  const [name = '', ...parts] = path.split('/').slice(1).map(decodeURIComponent);
  const page = pages.find((each) => each.name === name);
  useEffect(() => {
    if (name === '') navigate('/overview', { replace: true });
  }, [name]);
  const { data: server } = useLoad((signal) => api.getServer({}, { signal }), [], { everyMs: serverRefreshMs });
  useEffect(() => {
    if (server === undefined) return;
    const timer = setTimeout(() => void loadMore(server).catch(() => {}), loadMoreAfterMs);
    return () => clearTimeout(timer);
  }, [server]);
  return (
    <ServerContext.Provider value={server}>
      <Shell page={page} parts={parts.filter((part) => part !== '')} isUnknown={page === undefined && name !== ''} />
    </ServerContext.Provider>
  );
}

function Shell({ page, parts, isUnknown }: { page: Page | undefined; parts: readonly string[]; isUnknown: boolean }): JSX.Element {
  const health = usePolledHealth();
  return (
    <div class="shell">
      <a class="skip-link" href="#content">
        Skip to content
      </a>
      <Sidebar current={page} />
      <main id="content" tabIndex={-1}>
        <HealthContext.Provider value={health}>
          <BrokerBanner />
          {page !== undefined && <LoadedPage key={page.name} page={page} parts={parts} />}
          <OpenedDialog />
        </HealthContext.Provider>
        {isUnknown && <p class="empty">This page does not exist.</p>}
      </main>
      <LoginDialog />
      <Toasts />
    </div>
  );
}

function Sidebar({ current }: { current: Page | undefined }): JSX.Element {
  const server = useServer();
  return (
    <header class="sidebar">
      <Link class="brand" to="/overview">
        <img src={iconUrl} alt="" width="24" height="24" />
        kafka-lite-cluster
      </Link>
      <Shortcuts pages={pages} />
      <nav aria-label="Pages">
        {pages.map((page) => (
          <Link key={page.name} to={`/${page.name}`} aria-current={page === current ? 'page' : undefined}>
            <Icon name={page.name} />
            {page.title}
          </Link>
        ))}
      </nav>
      <div class="footer">
        <a class="details" href={`${pathPrefix}/docs`}>
          <Icon name="docs" />
          HTTP API
        </a>
        <UserMenu />
        <ThemeSwitch />
        {server !== undefined && (
          <span class="details" title={`Cluster id ${server.clusterId}`}>
            Version {server.version}
          </span>
        )}
      </div>
    </header>
  );
}

function LoadedPage({ page, parts }: { page: Page; parts: readonly string[] }): JSX.Element {
  const [state, setState] = useState<{ Component?: ComponentType<PageProps>; error?: Error }>({});
  useEffect(() => {
    page.load().then(
      (module) => setState({ Component: module.default }),
      (error: Error) => setState({ error }),
    );
  }, [page]);
  const { Component, error } = state;
  if (error !== undefined) return <ErrorNotice error={error} retry={() => window.location.reload()} />;
  return Component === undefined ? <p class="muted">Loading...</p> : <Component parts={parts} />;
}
