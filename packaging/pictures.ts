/** Draws the pictures of the documentation, each in a light and in a dark version. `npm run docs` writes them as SVG files. */
import { type Colours, type Picture, rectangle, renderInBothThemes, text } from './svg.ts';
import { tiers } from './tiers.ts';

const pictureDefinitions: readonly Picture[] = [
  {
    name: 'cluster',
    title: 'Clients talk to three brokers. Each partition has a leader on one broker and followers on the other two.',
    width: 880,
    height: 406,
    draw: drawCluster,
  },
  {
    name: 'produce',
    title: 'The path of a produce request from the client through the leader and its followers, and back.',
    width: 880,
    height: 424,
    draw: drawProduce,
  },
  {
    name: 'tiers',
    title: 'The folders of src/ in three tiers: products above the engine, and the engine above the base.',
    width: 880,
    height: 536,
    draw: drawTiers,
  },
];

/** The SVG files to write: one per picture and theme. */
export const pictures = pictureDefinitions.flatMap(renderInBothThemes);

function drawCluster(colours: Colours): string[] {
  const brokers = [1, 2, 3];
  const left = (id: number) => 20 + (id - 1) * 290;
  return [
    rectangle({ x: 20, y: 10, width: 840, height: 54, fill: colours.panel, stroke: colours.line }),
    text(230, 33, 'Kafka clients', colours.text, 'middle', true),
    text(230, 52, 'Java, Python, Go, Node.js, kcat ...', colours.muted, 'middle'),
    text(650, 33, 'HTTP and JSON', colours.text, 'middle', true),
    text(650, 52, 'curl, fetch ...', colours.muted, 'middle'),
    ...brokers.flatMap((id) => [
      arrow([left(id) + 130, 66], [left(id) + 130, 102], colours, true),
      rectangle({ x: left(id), y: 104, width: 260, height: 200, fill: colours.panel, stroke: colours.line }),
      text(left(id) + 20, 131, `Broker ${id}`, colours.text, 'start', true),
      text(left(id) + 240, 131, `localhost:${8079 + id}`, colours.muted, 'end'),
      ...brokers.flatMap((leader) => drawReplica(left(id) + 20, 106 + leader * 40, leader, id === leader, colours)),
      text(left(id) + 130, 290, 'every replica is a log on disk', colours.muted, 'middle'),
      arrow([left(id) + 130, 306], [left(id) + 130, 338], colours, true),
    ]),
    // Replication: from the leader of each partition to its followers.
    ...brokers.flatMap((leader) =>
      [1, 2].map((id) => {
        const [from, to] = [left(id) + 242, left(id + 1) + 18];
        const y = 121 + leader * 40;
        return leader <= id ? arrow([from, y], [to, y], colours) : arrow([to, y], [from, y], colours);
      }),
    ),
    rectangle({ x: 20, y: 340, width: 840, height: 54, fill: colours.panel, stroke: colours.line }),
    text(440, 363, 'Cluster metadata', colours.text, 'middle', true),
    text(440, 382, 'a Raft log (KRaft) on every broker; its leader is the controller', colours.muted, 'middle'),
  ];
}

function drawReplica(x: number, y: number, partition: number, isLeader: boolean, colours: Colours): string[] {
  const { accent, onAccent, box, text: normal, muted } = colours;
  return [
    rectangle({ x, y, width: 220, height: 30, fill: isLeader ? accent : box, stroke: accent }),
    text(x + 12, y + 20, `orders-${partition - 1}`, isLeader ? onAccent : normal, 'start', isLeader),
    text(x + 208, y + 20, isLeader ? 'leader' : 'follower', isLeader ? onAccent : muted, 'end'),
  ];
}

function drawProduce(colours: Colours): string[] {
  const steps = [
    ['1  Port', 'detects the protocol, reads the request'],
    ['2  Dispatcher', 'decodes the request, finds the handler'],
    ['3  Handler', 'checks the record batch and its CRC'],
    ['4  Partition', 'checks leadership and the ISR size'],
    ['5  Log', 'assigns offsets, appends, syncs the disk'],
    ['7  High watermark', 'rises when the ISR has it on disk'],
  ] as const;
  const top = (index: number) => 50 + index * 60;
  const [log, highWatermark] = [4, 5];
  const middle = (index: number) => top(index) + 23;
  return [
    rectangle({ x: 20, y: 10, width: 140, height: 404, fill: colours.panel, stroke: colours.line }),
    text(90, 34, 'Producer', colours.text, 'middle', true),
    text(90, 212, 'acks=all', colours.muted, 'middle'),
    rectangle({ x: 260, y: 10, width: 350, height: 404, fill: colours.panel, stroke: colours.line }),
    text(435, 34, 'Leader', colours.text, 'middle', true),
    ...steps.flatMap(([name, does], index) => [
      rectangle({ x: 280, y: top(index), width: 310, height: 46, fill: colours.box, stroke: colours.accent }),
      text(294, top(index) + 19, name, colours.text, 'start', true),
      text(294, top(index) + 37, does, colours.muted),
      ...(index === 0 ? [] : [arrow([435, top(index) - 13], [435, top(index) - 1], colours)]),
    ]),
    rectangle({ x: 710, y: 230, width: 150, height: 184, fill: colours.panel, stroke: colours.line }),
    text(785, 254, '6  Followers', colours.text, 'middle', true),
    ...['fetch the batch,', 'append it,', 'sync the disk,', 'fetch again'].map((line, index) =>
      text(785, 290 + index * 24, line, colours.muted, 'middle'),
    ),
    arrow([162, middle(0)], [278, middle(0)], colours),
    text(210, middle(0) - 8, 'request', colours.muted, 'middle'),
    arrow([592, middle(log)], [708, middle(log)], colours),
    text(660, middle(log) - 8, 'records', colours.muted, 'middle'),
    arrow([708, middle(highWatermark)], [592, middle(highWatermark)], colours),
    text(660, middle(highWatermark) - 8, 'fetch offset', colours.muted, 'middle'),
    arrow([278, middle(highWatermark)], [162, middle(highWatermark)], colours),
    text(210, middle(highWatermark) - 8, '8  response', colours.muted, 'middle'),
  ];
}

function drawTiers(colours: Colours): string[] {
  const captions = { products: 'what users run and call', engine: 'the Kafka broker', base: 'what both sides of a connection need' };
  const [gap, rowHeight, columnWidth] = [30, 32, 140];
  let top = 1;
  return (['products', 'engine', 'base'] as const).flatMap((tier) => {
    const layers = tiers[tier];
    const y = top;
    const height = 46 + rowHeight * Math.max(...layers.map((layer) => layer.length)) + 16;
    top += height + gap;
    const [fill, ink] = tier === 'engine' ? [colours.accent, colours.onAccent] : [colours.box, colours.text];
    return [
      rectangle({ x: 1, y, width: 878, height, fill: colours.panel, stroke: colours.line }),
      text(22, y + 28, `src/${tier}/`, colours.text, 'start', true),
      text(22 + columnWidth, y + 28, captions[tier], colours.muted),
      ...layers.flatMap((layer, column) =>
        layer.flatMap((folder, row) => {
          const [left, upper] = [22 + column * columnWidth, y + 46 + row * rowHeight];
          return [
            rectangle({ x: left, y: upper, width: 116, height: 26, fill, stroke: colours.line }),
            text(left + 58, upper + 18, folder, ink, 'middle'),
            ...(column > 0 && row === 0 ? [arrow([left - 3, upper + 13], [left - 21, upper + 13], colours)] : []),
          ];
        }),
      ),
      ...(tier === 'base' ? [] : [arrow([440, y + height + 3], [440, top - 3], colours), text(452, top - 10, 'imports', colours.muted)]),
    ];
  });
}

type Point = readonly [x: number, y: number];

function arrow(from: Point, to: Point, { muted }: Colours, isTwoWay = false): string {
  const heads = [arrowHead(from, to), ...(isTwoWay ? [arrowHead(to, from)] : [])];
  return `<path d="M${from.join(' ')}L${to.join(' ')}${heads.join('')}" stroke="${muted}" fill="${muted}" stroke-width="1.5" stroke-linejoin="round"/>`;
}

/** Returns the SVG path for the head of a horizontal or vertical arrow. The second point is the tip of the arrow. */
function arrowHead([fromX, fromY]: Point, [x, y]: Point): string {
  const [right, down] = [Math.sign(x - fromX), Math.sign(y - fromY)];
  const base = [x - 7 * right, y - 7 * down] as const;
  return `M${x} ${y}L${base[0] + 3.5 * down} ${base[1] + 3.5 * right}L${base[0] - 3.5 * down} ${base[1] - 3.5 * right}z`;
}
