import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import Type from 'typebox';
import { HttpProblem } from '../errors/problem.ts';
import { linkToRoot } from '../request/reverse-proxy.ts';
import { sendPrepared } from '../request/send-prepared.ts';
import { staticPage } from '../route/apis.ts';
import { type Route, rawRoute } from '../route/route.ts';
import { text } from '../route/schemas.ts';
import { type BrokerAddress, brokerAddresses } from '../security/broker-addresses.ts';
import type { ConsoleFile } from './files.ts';

/**
 * Scripts, styles and data come only from the brokers, and no other page can embed the console. Text in records can therefore never run as
 * a script.
 */
function contentSecurityPolicy(brokers: readonly BrokerAddress[]): string {
  // Omit IPv6 addresses, because the grammar of this header does not allow them.
  const addresses = brokers.map(({ address }) => address).filter((address) => !address.startsWith('['));
  return [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self' data:",
    ["connect-src 'self'", ...addresses].join(' '),
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ].join('; ');
}

/** Files whose name contains a hash of their content never change. */
const immutable = 'public, max-age=31536000, immutable';

/** No view has more segments in its path. The limit keeps the relative links in its page short. */
const maxPathSegments = 10;

const compress = promisify(gzip);

interface ServedFile extends ConsoleFile {
  /** The encoded text, after the first request for it. */
  bytes?: Buffer;
  /** The compressed text, after the first request for it. */
  compressed?: Promise<Buffer>;
}

let files: Promise<ReadonlyMap<string, ServedFile>> | undefined;

function loadFiles(): Promise<ReadonlyMap<string, ServedFile>> {
  // Import lazily: in the bundle, this module contains all console files, which API clients do not need.
  files ??= import('./files.ts').then(({ loadConsoleFiles }) => loadConsoleFiles()).then((loaded) => new Map(Object.entries(loaded)));
  return files;
}

/** The web console. Its files need no login. The console asks for one before it requests any data. */
export const consoleRoutes: readonly Route[] = [
  rawRoute({
    ...staticPage,
    id: 'openConsole',
    path: '/console',
    summary: 'The web console',
    handle: async (_, _context, _request, reply) => reply.redirect('./console/'),
  }),
  rawRoute({
    ...staticPage,
    id: 'getConsoleFile',
    path: '/console/{path}',
    isPathOpen: true,
    summary: 'A view or a file of the web console',
    params: Type.Object({ path: text('identifier') }),
    async handle({ params: { path }, headers }, context, request, reply) {
      const loaded = await loadFiles();
      // Serve index.html for paths that are views of the console instead of files, such as /console/topics/orders.
      const isFile = path.startsWith('assets/') || loaded.has(path);
      const file = loaded.get(isFile ? path : 'index.html');
      const [requested = ''] = request.url.split('?', 1);
      if (file === undefined || requested.split('/').length > maxPathSegments)
        throw new HttpProblem(404, 'NOT_FOUND', 'The console has no such file or view.');
      reply.header('content-type', file.type).header('cache-control', path.startsWith('assets/') ? immutable : 'no-cache');
      if (file.type.startsWith('text/html')) {
        const brokers = brokerAddresses(context, headers.host ?? '', context.client.local);
        reply.headers({ 'content-security-policy': contentSecurityPolicy(brokers), 'referrer-policy': 'no-referrer' });
        // Rewrite the links in the page. They are relative to /console/, but the page is also served at the path of each view.
        return reply.send(file.text.replaceAll('="./', `="${linkToRoot(requested)}console/`));
      }
      reply.header('vary', 'accept-encoding');
      if (!/\bgzip\b/.test(String(headers['accept-encoding'] ?? ''))) return sendPrepared(reply, (file.bytes ??= Buffer.from(file.text)));
      file.compressed ??= compress(file.text);
      return sendPrepared(reply.header('content-encoding', 'gzip'), await file.compressed);
    },
  }),
];
