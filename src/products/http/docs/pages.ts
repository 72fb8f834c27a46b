import { hash } from 'node:crypto';
import { describeError, errorCodes, isKafkaError } from '../errors/descriptions.ts';
import { registryApi } from '../registry/registry-api.ts';
import type { JsonSchema } from '../route/json-schema.ts';
import type { Route } from '../route/route.ts';
import { exampleCommand, exampleServer } from './example-command.ts';
import { isStableRoute, type OpenApiDocument, type Operation, type Parameter } from './openapi.ts';
import { printType } from './print-type.ts';

type Schemas = OpenApiDocument['components']['schemas'];

/** Follows the name of an experimental route or error code. */
const experimentalMark = ' <span class="badge">experimental</span>';

/** CSS classes of the badges for HTTP methods. Read-only methods have no class. */
const methodClasses: Readonly<Record<string, string>> = { POST: 'good', PUT: 'warning', PATCH: 'warning', DELETE: 'bad' };

/**
 * Inserts the page's own URL into the example commands, if it is safe to paste into a shell. This runs in the browser, because the page
 * is static.
 */
export const pageScript = String.raw`
const server = document.querySelector('.brand').href.replace(/^http:\/\/|\/console\/$/g, '');
if (/^[\w.:/[\]%~@-]+$/.test(server))
  for (const pre of document.querySelectorAll('pre.command')) pre.textContent = pre.textContent.replace('${exampleServer}', server);
`;

/** Returns the directive of a Content-Security-Policy that allows only this inline script. */
export function allowScript(script: string): string {
  return `script-src 'sha256-${hash('sha256', script, 'base64')}'`;
}

/** Renders the page with all routes. @param table also has the routes that the OpenAPI document lacks */
export function renderRoutesPage({ info, tags, paths, components: { schemas } }: OpenApiDocument, table: readonly Route[]): string {
  const registryRoutes = table.filter(({ api }) => api === registryApi);
  const unversionedRoutes = table.filter(({ tag, api }) => tag === undefined && api !== registryApi);
  const routes = Object.entries(paths).flatMap(([path, operations]) =>
    Object.entries(operations).map(([method, operation]) => ({ method: method.toUpperCase(), path, operation })),
  );
  const byTag = tags.map(({ name }) => ({ name, routes: routes.filter(({ operation }) => operation.tags.includes(name)) }));
  const links = [
    ...byTag.flatMap(({ name, routes }, index) => [
      `<a class="section" href="#section-${index}">${escapeHtml(name)}</a>`,
      ...routes.map(({ operation }) => `<a href="#${operation.operationId}">${escapeHtml(operation.summary)}</a>`),
    ]),
    '<a class="section" href="#registry">Schema registry</a>',
    '<a class="section" href="#unversioned">Routes outside /v1</a>',
    '<a class="section" href="#types">Types</a>',
  ];
  return page(
    '/docs',
    'HTTP API',
    `<nav class="routes" aria-label="Routes">${links.join('')}</nav>`,
    `<p class="muted">${escapeHtml(info.description)}</p>`,
    ...byTag.map(
      ({ name, routes }, index) =>
        `<section id="section-${index}"><h2>${escapeHtml(name)}</h2>${routes.map((route) => renderRoute(route, schemas)).join('')}</section>`,
    ),
    `<section id="registry"><h2>Schema registry</h2><p>The API of Confluent's schema registry, with its error format. docs/schemas/registry.md describes it.</p>${renderTable(registryRoutes)}</section>`,
    `<section id="unversioned"><h2>Routes outside /v1</h2><p>For health checks, metrics and people, and the API that existed before /v1. docs/reference/http-api.md links to their guides.</p>${renderTable(unversionedRoutes)}</section>`,
    `<section id="types"><h2>Types</h2>${Object.entries(schemas)
      .map(([name, schema]) => `<article id="${name}"><h3>${name}</h3>${renderType(schema, schemas)}</article>`)
      .join('')}</section>`,
  );
}

function renderTable(routes: readonly Route[]): string {
  const rows = routes.map((route) => {
    const { method, path, summary, query } = route;
    const parameters = Object.keys(query?.properties ?? {}).map((name) => `<code>${escapeHtml(name)}</code>`);
    return `<tr><td>${renderMethod(method)} <code>${escapeHtml(path)}</code>${isStableRoute(route) ? '' : experimentalMark}</td><td>${renderInline(summary)}</td><td>${parameters.join(' ')}</td></tr>`;
  });
  return frame(rows);
}

/** Renders the page with all error codes. The `type` of an error response is a link to its row. */
export function renderErrorsPage(): string {
  const rows = errorCodes.map((code) => {
    const { meaning, hint } = describeError(code)!;
    return `<tr id="${code}"><td><code>${code}</code>${isKafkaError(code) ? '' : experimentalMark}</td><td>${renderInline(meaning)}</td><td>${renderInline(hint)}</td></tr>`;
  });
  return page(
    '/docs/errors',
    'Errors of the HTTP API',
    '',
    '<p class="muted">Errors are JSON as described by RFC 9457. Any version may change an experimental code.</p>',
    frame(rows, '<thead><tr><th>Code</th><th>Meaning</th><th>What to do</th></tr></thead>'),
  );
}

const pageLinks = { '/docs': 'All routes', '/docs/errors': 'Errors', '/openapi.json': 'OpenAPI document', '/console/': 'Console' };

/** Renders a page in the layout of the console. Its style sheet is built from src/products/console/styles/docs.css. */
function page(path: keyof typeof pageLinks, title: string, navigation: string, ...content: readonly string[]): string {
  const links = Object.entries(pageLinks).map(([to, text]) => `<a href="${to}"${to === path ? ' aria-current="page"' : ''}>${text}</a>`);
  return `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>${title} - kafka-lite-cluster</title>
<link rel="stylesheet" href="/console/docs.css"><link rel="icon" href="/console/icon.svg" type="image/svg+xml"></head>
<body class="shell"><a class="skip-link" href="#content">Skip to content</a>
<header class="sidebar"><a class="brand" href="/console/">kafka-lite-cluster</a><nav aria-label="Pages">${links.join('')}</nav>${navigation}</header>
<main id="content"><h1>${title}</h1>${content.join('')}</main><script>${pageScript}</script></body></html>
`;
}

/** Renders a table that scrolls on a narrow screen. The user can also scroll it with the keyboard. */
function frame(rows: readonly string[], head = ''): string {
  return `<div class="table-frame" tabindex="0"><table>${head}<tbody>${rows.join('')}</tbody></table></div>`;
}

function renderMethod(method: string): string {
  return `<span class="badge ${methodClasses[method] ?? ''}">${method}</span>`;
}

function renderRoute({ method, path, operation }: { method: string; path: string; operation: Operation }, schemas: Schemas): string {
  const { operationId, summary, description, parameters, requestBody, responses } = operation;
  const { default: _, ...successes } = responses;
  const bodies = [
    ...Object.entries(requestBody?.content ?? {}).map(([type, { schema }]) => renderBody(`Body: ${type}`, schema, schemas)),
    ...Object.entries(successes).flatMap(([status, { content = {} }]) =>
      Object.entries(content).map(([type, { schema }]) => renderBody(`Response ${status}: ${type}`, schema, schemas)),
    ),
  ];
  return [
    `<article id="${operationId}"><h3>${renderMethod(method)} <code>${escapeHtml(path)}</code>${operation['x-stability'] === 'stable' ? '' : experimentalMark}</h3>`,
    renderText(`${summary}.`),
    description === undefined ? '' : renderText(description),
    parameters.length === 0 ? '' : frame(parameters.map(renderParameter)),
    `<pre class="command">${escapeHtml(exampleCommand(method, path, operation, schemas))}</pre>`,
    ...bodies,
    '</article>',
  ].join('');
}

function renderParameter({ name, in: place, required, description = '', schema }: Parameter): string {
  const note = place === 'query' && !required ? '' : ` <span class="muted">${place === 'query' ? 'required' : place}</span>`;
  const initial =
    schema.default === undefined ? '' : ` <span class="muted">(default: <code>${escapeHtml(JSON.stringify(schema.default))}</code>)</span>`;
  return `<tr><td><code>${escapeHtml(name)}</code>${note}</td><td><code>${escapeHtml(printType(schema))}</code></td><td>${renderInline(description)}${initial}</td></tr>`;
}

function renderBody(title: string, schema: JsonSchema, schemas: Schemas): string {
  return `<details><summary>${escapeHtml(title)}</summary>${schema.description === undefined ? '' : renderText(schema.description)}${renderType(schema, schemas)}</details>`;
}

/** Renders a type, with links to the types that it contains. */
function renderType(schema: JsonSchema, schemas: Schemas): string {
  const lines = escapeHtml(printType(schema)).split('\n');
  const linked = lines.map((line) =>
    /^ *(?:\/\*)?\*/.test(line)
      ? line
      : line.replaceAll(/\b[A-Z]\w+/g, (name) => (name in schemas ? `<a href="#${name}">${name}</a>` : name)),
  );
  return `<pre>${linked.join('\n')}</pre>`;
}

/** Renders the Markdown of descriptions: paragraphs, lists, links and code. */
function renderText(markdown: string): string {
  return markdown
    .split('\n\n')
    .map((block) => {
      if (!block.startsWith('- ')) return `<p>${renderInline(block)}</p>`;
      const items = block.slice(2).split('\n- ');
      return `<ul>${items.map((item) => `<li>${renderInline(item)}</li>`).join('')}</ul>`;
    })
    .join('');
}

function renderInline(markdown: string): string {
  return escapeHtml(markdown)
    .replaceAll(/`([^`]+)`/g, '<code>$1</code>')
    .replaceAll(/\[([^\]]+)\]\((https:[^)\s]+|[/#][^)\s]*)\)/g, '<a href="$2">$1</a>');
}

function escapeHtml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', '&quot;');
}
