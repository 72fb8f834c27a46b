import { Container } from './container.ts';
import { docker, uniqueName } from './engine.ts';

/** The services of a Compose file. The project has a name of its own, so that `down` cannot delete the volumes of the user's project. */
export class ComposeProject {
  readonly name = uniqueName();
  readonly network = `${this.name}_default`;
  readonly #file: string;

  constructor(file: string) {
    this.#file = file;
  }

  /** Runs `docker compose`. */
  compose(...args: string[]): Promise<string> {
    return docker('compose', `--project-name=${this.name}`, `--file=${this.#file}`, ...args);
  }

  container(service: string): Container {
    return new Container(`${this.name}-${service}-1`);
  }

  /** Removes the containers, the network, the volumes and the tags that Compose has built. */
  async remove(): Promise<void> {
    await this.compose('down', '--volumes', '--rmi=local', '--timeout=0');
  }
}
