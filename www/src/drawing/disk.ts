/** Groups and describes the files of a server's simulated disk. */
import type { DiskView, FileKind, FileView, NodeDetail, NodeView } from '../engine/core';

const GROUPS: { name: string; kinds: FileKind[] }[] = [
  { name: 'Write-ahead log', kinds: ['segment'] },
  { name: 'Snapshots', kinds: ['snapshot', 'temporary'] },
  { name: 'Set aside', kinds: ['quarantine'] },
  { name: 'Others', kinds: ['other'] },
];

/** Groups files by their kind, and leaves out empty groups. */
export function groupFiles(files: readonly FileView[]): { name: string; files: FileView[] }[] {
  return GROUPS.map(({ name, kinds }) => ({
    name,
    files: files.filter((file) => kinds.includes(file.kind)),
  })).filter((group) => group.files.length > 0);
}

/** Returns the lowest and the highest log index that a file covers. */
export function indexRange(file: FileView): [number, number] | undefined {
  if (file.entries) return [file.entries[0], file.entries[1]];
  const covered = file.kind === 'snapshot' ? /^snapshot-0*(\d+)-/.exec(file.name) : null;
  return covered ? [1, Number(covered[1])] : undefined;
}

/** From this share on, a disk is marked on its server. */
const ALMOST_FULL = 0.9;

/** Returns `full`, `95%` or `slow`, whichever is worst; undefined if the disk is in order. */
export function diskFault({ used, capacity, slowness }: DiskView): string | undefined {
  if (capacity != null && used >= capacity) return 'full';
  if (capacity != null && used >= capacity * ALMOST_FULL)
    return `${Math.floor((100 * used) / capacity)}%`;
  return slowness > 1 ? 'slow' : undefined;
}

/**
 * Returns a string such as `4 entries`. For a server that is down, it counts what the next start
 * would find.
 */
export function entriesText({ status, last }: NodeView, detail: NodeDetail | undefined): string {
  const readable = status !== 'up' && detail?.disk.damage ? 'readable ' : '';
  const count = last === 0 ? 'no' : `${last}`;
  return `${count} ${readable}${last === 1 ? 'entry' : 'entries'}`;
}
