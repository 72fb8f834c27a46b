import type { JSX } from 'preact';
import { useContext, useEffect } from 'preact/hooks';
import { HealthContext, useServer } from '../server.ts';
import { type BrokerOrigin, connectedBrokers, otherBrokers, setBrokers } from './connection.ts';
import { isDown, Problems } from './health.tsx';

const maxLinks = 3;

/**
 * Banner on every page that says what has failed. If the broker that served the page is down, the banner also names the broker that the
 * page uses instead.
 */
export function BrokerBanner(): JSX.Element {
  const { error } = useContext(HealthContext);
  const server = useServer();
  useEffect(() => setBrokers(server?.brokers ?? []), [server]);
  if (error !== undefined)
    return (
      <p class="notice bad" role="alert">
        {error.name === 'KafkaHttpError' ? error.message : 'The page reaches no broker, and reconnects automatically.'}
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
 * longer trust the page's origin, so the page cannot send requests to them. It also cannot if the browser has accepted only the certificate
 * of the page's own broker.
 */
function OtherBrokers(): JSX.Element | null {
  const { data: lastHealth } = useContext(HealthContext);
  const others = otherBrokers().filter(({ id }) => !isDown(lastHealth, id));
  if (others.length === 0) return null;
  return (
    <>
      {' '}
      If only the broker of this page has stopped or left, continue on{' '}
      {others.slice(0, maxLinks).map((broker, index) => (
        <span key={broker.id}>
          {index > 0 && ' or '}
          <a href={pageOn(broker)}>broker {broker.id}</a>
        </span>
      ))}
      .{window.location.protocol === 'https:' && ' The browser may ask you to accept its certificate.'}
    </>
  );
}

function pageOn({ origin }: BrokerOrigin): string {
  return origin + window.location.pathname + window.location.search;
}
