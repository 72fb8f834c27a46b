import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { useServer } from '../server.ts';
import { type BrokerOrigin, connectedBrokers, otherBrokers, setBrokers } from './connection.ts';
import { Problems } from './health.tsx';

const maxLinks = 3;

/**
 * Banner on every page that says what has failed. If the broker that served the page is down, the banner also names the broker that the
 * page uses instead. @param error why the cluster's health is unknown
 */
export function BrokerBanner({ error }: { error: Error | undefined }): JSX.Element {
  const server = useServer();
  useEffect(() => setBrokers(server?.brokers ?? []), [server]);
  if (error !== undefined)
    return (
      <p class="notice bad" role="alert">
        {error.name === 'KafkaHttpError' ? error.message : 'No broker responds. The page reconnects automatically.'}
        <OtherBrokers />
      </p>
    );
  const { own, current } = connectedBrokers();
  return (
    <>
      <Problems level="fail" />
      {own !== undefined && current !== undefined && own !== current && (
        <p class="notice warning" role="status">
          This page was loaded from broker {own.id} and now uses broker {current.id}. To reload it,{' '}
          <a href={pageOn(current)}>open it on broker {current.id}</a>.
        </p>
      )}
    </>
  );
}

/**
 * Links to this page on other brokers. The user needs these links if the broker that served the page is retired. The other brokers then no
 * longer trust the page's origin, so the page cannot send requests to them.
 */
function OtherBrokers(): JSX.Element | null {
  const others = otherBrokers();
  if (others.length === 0) return null;
  return (
    <>
      {' '}
      If the broker of this page has left the cluster, continue on{' '}
      {others.slice(0, maxLinks).map((broker, index) => (
        <span key={broker.id}>
          {index > 0 && ' or '}
          <a href={pageOn(broker)}>broker {broker.id}</a>
        </span>
      ))}
      .
    </>
  );
}

function pageOn({ origin }: BrokerOrigin): string {
  return origin + window.location.pathname + window.location.search;
}
