import type { TraceView } from '../engine/core';

/** Returns the header's verdict on a trace of a user's own Raft in which no check fails. */
export function traceStatus(trace: TraceView): { says: string; look: string } {
  const total = trace.checks.length;
  const enabled = trace.checks.filter(({ off }) => !off).length;
  if (trace.inDoubt) return { says: 'No verdict', look: 'warn' };
  if (enabled === 0) return { says: 'No check can run', look: 'warn' };
  const passing = enabled === 1 ? '1 check passes' : `${enabled} checks pass`;
  return {
    says: enabled === total ? 'All checks pass' : `${passing}, ${total - enabled} off`,
    look: trace.warnings.length > 0 ? 'warn' : 'good',
  };
}
