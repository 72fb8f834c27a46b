/** The path below which a reverse proxy serves the broker, such as `/kafka`, or empty. All scripts are in `/console/assets/` below it. */
export const pathPrefix = new URL(import.meta.url).pathname.replace(/\/console\/assets\/[^/]+$/, '');

/** The URL of the HTTP API, without a slash at the end. */
export const baseUrl = window.location.origin + pathPrefix;
