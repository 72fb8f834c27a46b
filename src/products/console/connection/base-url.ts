/**
 * The path prefix under which a reverse proxy serves the broker, such as `/kafka`; empty without a prefix. It is derived from this script's
 * URL, because all scripts are in `PREFIX/console/assets/`.
 */
export const pathPrefix = new URL(import.meta.url).pathname.replace(/\/console\/assets\/[^/]+$/, '');

/** The URL of the HTTP API, without a slash at the end. */
export const baseUrl = window.location.origin + pathPrefix;
