import './cluster.css';
import type { JSX } from 'preact';
import { PageHeader } from '../../components/page-header.tsx';
import { Tabs } from '../../components/tabs.tsx';
import type { PageProps } from '../../router.tsx';
import { useFeature } from '../../server.ts';
import { ActivityView } from './activity/activity-view.tsx';
import { OverviewView } from './overview-view.tsx';
import { BrokerSettingsView } from './settings-view.tsx';

export default function ClusterPage({ parts: [view = ''] }: PageProps): JSX.Element {
  const hasActivity = useFeature('activity');
  const views = [
    { name: '', title: 'Brokers', Component: OverviewView },
    ...(hasActivity ? [{ name: 'activity', title: 'Activity', Component: ActivityView }] : []),
    { name: 'settings', title: 'Settings', Component: BrokerSettingsView },
  ];
  const { Component } = views.find(({ name }) => name === view) ?? views[0]!;
  return (
    <>
      <PageHeader title="Cluster" />
      <Tabs
        label="Cluster views"
        tabs={views.map(({ name, title, ...each }) => ({
          title,
          to: name === '' ? '/cluster' : `/cluster/${name}`,
          isCurrent: each.Component === Component,
        }))}
      />
      <Component />
    </>
  );
}
