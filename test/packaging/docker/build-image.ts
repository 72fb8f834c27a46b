import { docker, givenImage, image, root } from './engine.ts';

/** The global setup of the campaign: builds the image once. The image stays, so that the next build can use its layers. */
export default async function buildImage(): Promise<void> {
  await docker('version').catch((error: Error) => {
    throw new Error(`This campaign needs a Docker engine. Install and start Docker, or set DOCKER_HOST.\n${error.message}`);
  });
  if (givenImage === undefined) await docker('build', '--tag', image, root);
  else await docker('image', 'inspect', image);
}
