/** The top of the home page. The list of pages in docs/README.md follows it. */

/** Returns the front matter of the home page. @param readme the source of the first sentence and of the measured numbers */
export function describeHome(name: string, readme: string): Record<string, unknown> {
  const [, sentence, numbers] = readme.replaceAll('**', '').split('\n\n');
  return {
    layout: 'home',
    title: name,
    titleTemplate: false,
    hero: {
      name,
      tagline: sentence,
      actions: [
        { theme: 'brand', text: 'Get started', link: '/getting-started' },
        { theme: 'alt', text: 'Keep your Compose file', link: '/migration#from-a-compose-file' },
      ],
    },
    features: [
      { title: 'Small and quick', details: numbers, link: '/operating/performance' },
      {
        title: 'In your tests',
        details: 'Start a cluster from Vitest, Jest, pytest or JUnit. You do not need Docker.',
        link: '/embedding',
      },
      {
        title: 'Finds your bugs',
        details: 'Run your test again with duplicates, failed commits and restarts, and read the story of the failure.',
        link: '/explore',
      },
      {
        title: 'On a few servers',
        details: 'Run three replicated brokers with TLS and a backup. If you outgrow them, Apache Kafka takes over your data.',
        link: '/operating/deployment',
      },
    ],
  };
}
