/** Test support: a schema registry. Not part of the program. */
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

/** A schema registry for tests. Each path has its JSON response, or a function that sends one. */
export class FakeSchemaRegistry implements AsyncDisposable {
  readonly #server = createServer((request, response) => {
    this.requests.push(request.url!);
    this.authorization = request.headers.authorization;
    const found = this.responses[request.url!];
    if (typeof found === 'function') found(response);
    else response.writeHead(found === undefined ? 404 : 200, { 'content-type': 'application/json' }).end(JSON.stringify(found ?? {}));
  });
  readonly responses: Readonly<Record<string, object | ((response: ServerResponse) => void)>>;
  readonly requests: string[] = [];
  /** The header of the last request. */
  authorization: string | undefined;

  private constructor(responses: FakeSchemaRegistry['responses']) {
    this.responses = responses;
  }

  static async start(responses: FakeSchemaRegistry['responses']): Promise<FakeSchemaRegistry> {
    const registry = new FakeSchemaRegistry(responses);
    registry.#server.listen(0, '127.0.0.1');
    await once(registry.#server, 'listening');
    return registry;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}
