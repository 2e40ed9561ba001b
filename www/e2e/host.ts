/**
 * A web server with a copy of the built site, which can be replaced while it runs. Like many static
 * hosts, it compresses with gzip if it may, and sends no Content-Length.
 */
import { createHash } from 'node:crypto';
import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { createServer, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { extname, join, normalize } from 'node:path';
import { gzipSync } from 'node:zlib';
import { seal } from '../offline/site';

const TYPES: Record<string, string> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.wasm': 'application/wasm',
  '.svg': 'image/svg+xml',
};
/** Where the finished site is. */
const SITE = join(import.meta.dirname, '../../dist');

export class Host {
  readonly folder = mkdtempSync(join(tmpdir(), 'flotilla-host-'));
  /** The paths that were requested. */
  readonly asked: string[] = [];
  /** The next request for a path that matches gets an error, which the browser may cache. */
  failsOnce: RegExp | undefined;
  readonly #server: Server;
  /**
   * The compressed files by their digests. Each is compressed once, so that a measurement does not
   * wait for that.
   */
  static readonly #compressed = new Map<string, Buffer>();
  #onHalfOfCore: ((response: ServerResponse, rest: Buffer) => void) | undefined;

  private constructor(readonly base: string) {
    cpSync(SITE, this.folder, { recursive: true });
    this.#server = createServer((request, response) => {
      const path = new URL(request.url ?? '/', 'http://host').pathname;
      this.asked.push(path);
      if (this.failsOnce?.test(path)) {
        this.failsOnce = undefined;
        response.writeHead(503).end('Try again');
        return;
      }
      const inner = path.startsWith(base) ? path.slice(base.length) : undefined;
      const file = inner === undefined ? undefined : this.#read(inner || 'index.html');
      if (file === undefined) {
        response.writeHead(404).end('Not found');
        return;
      }
      const gzip = request.headers['accept-encoding']?.includes('gzip') === true;
      const content = gzip ? this.#compress(file.content) : file.content;
      response.writeHead(200, {
        'Content-Type': file.type,
        ...(gzip && { 'Content-Encoding': 'gzip' }),
      });
      if (this.#onHalfOfCore && path.endsWith('.wasm')) {
        const half = content.length >> 1;
        response.write(content.subarray(0, half));
        this.#onHalfOfCore(response, content.subarray(half));
        this.#onHalfOfCore = undefined;
      } else response.end(content);
    });
  }

  static async open(base: string): Promise<Host> {
    const host = new Host(base);
    await new Promise<void>((ready) => host.#server.listen(0, '127.0.0.1', ready));
    return host;
  }

  get address(): string {
    const { port } = this.#server.address() as AddressInfo;
    return `http://127.0.0.1:${port}${this.base}`;
  }

  /**
   * The same site under a name that the page treats like a public host's. Chromium resolves it by
   * itself.
   */
  get publicAddress(): string {
    return this.address.replace('127.0.0.1', 'site.localhost');
  }

  /** Publishes another version: all scripts get new names, and the page names its version. */
  publish(version: string): void {
    const assets = join(this.folder, 'assets');
    const scripts = readdirSync(assets).filter((name) => name.endsWith('.js'));
    const renamed = (name: string): string => name.replace(/\.js$/, `.${version}.js`);
    const files = [join(this.folder, 'index.html'), ...scripts.map((name) => join(assets, name))];
    for (const file of files) {
      let text = readFileSync(file, 'utf8');
      for (const name of scripts) text = text.replaceAll(name, renamed(name));
      writeFileSync(file, text.replace('<html ', `<html data-version="${version}" `));
    }
    for (const name of scripts) renameSync(join(assets, name), join(assets, renamed(name)));
    seal(this.folder);
  }

  /**
   * Stalls the next download of the WebAssembly halfway. The result can finish it or break it off.
   */
  holdHalfOfCore(): Promise<{ finish: () => void; breakOff: () => void }> {
    return new Promise((resolve) => {
      this.#onHalfOfCore = (response, rest) =>
        resolve({ finish: () => response.end(rest), breakOff: () => response.destroy() });
    });
  }

  close(): void {
    this.#server.closeAllConnections();
    this.#server.close();
    rmSync(this.folder, { recursive: true });
  }

  #compress(content: Buffer): Buffer {
    const key = createHash('sha1').update(content).digest('hex');
    const compressed = Host.#compressed.get(key) ?? gzipSync(content);
    Host.#compressed.set(key, compressed);
    return compressed;
  }

  #read(inner: string): { content: Buffer; type: string } | undefined {
    const path = normalize(inner);
    if (path.startsWith('..')) return undefined;
    try {
      const content = readFileSync(join(this.folder, path));
      return { content, type: TYPES[extname(path)] ?? 'application/octet-stream' };
    } catch {
      return undefined;
    }
  }
}
