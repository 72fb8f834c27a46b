import type { JSX } from 'preact';
import { Plot } from '../../components/plot/lazy-plot.ts';
import { formatByteRate, formatRate } from '../../format.ts';
import { totalOf } from '../../history/history.ts';
import { useHistory } from '../../history/use-history.ts';
import { Link } from '../../router.tsx';
import { useHealth } from '../../server.ts';
import { Section } from './section.tsx';

/** Records and bytes per second of the whole cluster in the last hour. */
export function Throughput(): JSX.Element {
  const { data: history } = useHistory();
  const isPartial = useHealth()?.problems.some(({ kind }) => kind === 'broker-down');
  return (
    <Section
      title={isPartial ? 'Throughput of the brokers that respond' : 'Throughput'}
      action={<Link to="/cluster/activity">Latency and events</Link>}
    >
      <div class="overview-columns overview-charts">
        {history !== undefined && (
          <>
            <Plot
              title="Records per second"
              timestamps={history.timestamps}
              series={[{ name: 'Written', values: totalOf(history, 'recordsIn') }]}
              format={formatRate}
              unit="rate"
            />
            <Plot
              title="Data per second"
              timestamps={history.timestamps}
              series={[
                { name: 'Written', values: totalOf(history, 'bytesIn') },
                { name: 'Read', values: totalOf(history, 'bytesOut') },
              ]}
              format={formatByteRate}
              unit="bytes"
            />
          </>
        )}
      </div>
    </Section>
  );
}
