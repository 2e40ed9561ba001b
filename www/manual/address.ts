/**
 * Where the project is published. `cargo xtask address` writes that into the workspace's manifest.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export const ROOT = join(import.meta.dirname, '../..');

/** The folder of the built site, from `www`. A site with an unoptimized core has its own. */
export const SITE_DIR = `../${process.env.FLOTILLA_SITE_DIR ?? 'dist'}`;

const manifest = readFileSync(join(ROOT, 'Cargo.toml'), 'utf8');
const setting = (name: string): string =>
  new RegExp(`^${name} = "(.*)"`, 'm').exec(manifest)?.[1] ?? '';

/** The repository's address, which is empty until it is set. */
export const REPOSITORY = setting('repository');

/** The URL of the published playground, which is on localhost until it is set. */
export const HOMEPAGE = setting('homepage');

/** How links to the page begin in Markdown, where a relative one would lead nowhere on GitHub. */
export const PLAYGROUND = [HOMEPAGE, 'http://localhost:7878/'];
