/** A real cluster of `flotilla dev`, from the build of the native tests. */

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { PORT } from './browser';

const near = (path: string) => fileURLToPath(new URL(path, import.meta.url));
const PROGRAM = process.env.FLOTILLA_PROGRAM ?? near('../../target/debug/flotilla');

export interface Report {
  node: number;
  role: string;
  term: number;
  last: number;
  committed: number;
  applied: number;
  keys: number;
}

const isFree = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const server = createServer().on('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });

/** Finds free ports below the ephemeral range. `place` tells the clusters of one test run apart. */
async function freePort(place: number): Promise<number> {
  for (let tried = 0; tried < 20; tried += 1) {
    const first = 12_000 + ((Number(PORT) + tried) % 20) * 300 + place * 10;
    // Three servers, each with a port for clients and one for the others.
    const free = await Promise.all([0, 1, 2, 100, 101, 102].map((next) => isFree(first + next)));
    if (!free.includes(false)) return first;
  }
  throw new Error('no ports are free for a cluster');
}

export class RealCluster {
  readonly dir = mkdtempSync(join(tmpdir(), 'flotilla-'));
  /** The address of the page. */
  address = '';
  readonly processes = new Map<number, number>();
  readonly #port: number;
  readonly #dev: ChildProcess;

  static async start(place: number): Promise<RealCluster> {
    return new RealCluster(await freePort(place));
  }

  private constructor(port: number) {
    this.#port = port;
    const options = [
      '--dir',
      join(this.dir, 'data'),
      '--port',
      String(this.#port),
      '--page',
      near('../../dist'),
    ];
    this.#dev = spawn(PROGRAM, ['dev', ...options], { stdio: ['ignore', 'pipe', 'inherit'] });
  }

  ready(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#dev.once('exit', () => reject(new Error('flotilla dev has ended')));
      if (this.#dev.stdout === null) return;
      createInterface(this.#dev.stdout).on('line', (line) => {
        const [, node, id] = /^n(\d) \| is process (\d+)/.exec(line) ?? [];
        if (id) this.processes.set(Number(node), Number(id));
        this.address = /^Watch them at (\S+)/.exec(line)?.[1] ?? this.address;
        if (this.address !== '') resolve();
      });
    });
  }

  run(node: number, ...words: string[]): string {
    return execFileSync(PROGRAM, [...words, '--address', `127.0.0.1:${this.#port + node - 1}`], {
      encoding: 'utf8',
    });
  }

  status(node = 1): Report[] {
    return JSON.parse(this.run(node, 'status', '--json')).servers;
  }

  /** Sends a command to a server, and returns the first line of the reply. */
  async send(node: number, command: string): Promise<string> {
    const socket = connect(this.#port + node - 1, '127.0.0.1');
    socket.write(`${command}\r\n`);
    const [reply] = await once(socket, 'data');
    socket.destroy();
    return String(reply).split('\r\n')[0] ?? '';
  }

  /** Sets 10,000 keys in turn to values of 100 bytes, so many a second, over ten connections. */
  async write(count: number, rate: number): Promise<void> {
    const began = performance.now();
    const connections = Array.from({ length: 10 }, async (_, first) => {
      const socket = connect(this.#port, '127.0.0.1').setNoDelay();
      for (let turn = first; turn < count; turn += 10) {
        await setTimeout(Math.max(0, began + (turn * 1000) / rate - performance.now()));
        socket.write(`SET key:${turn % 10_000} ${'v'.repeat(100)}\r\n`);
        await once(socket, 'data');
      }
      socket.destroy();
    });
    await Promise.all(connections);
  }

  async stop(): Promise<void> {
    if (this.#dev.exitCode === null) {
      this.#dev.kill('SIGINT');
      await once(this.#dev, 'exit');
    }
    rmSync(this.dir, { recursive: true });
  }
}
