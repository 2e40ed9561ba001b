import type { TraceView } from '../engine/core';

/** Returns the header's verdict on a trace of a user's own Raft in which no check fails. */
export function traceStatus(trace: TraceView): { says: string; look: string } {
  const all = trace.checks.length;
  const on = trace.checks.filter(({ off }) => !off).length;
  if (trace.inDoubt) return { says: 'No verdict', look: 'warn' };
  if (on === 0) return { says: 'No check can run', look: 'warn' };
  const passing = on === 1 ? '1 check passes' : `${on} checks pass`;
  return {
    says: on === all ? 'All checks pass' : `${passing}, ${all - on} off`,
    look: trace.warnings.length > 0 ? 'warn' : 'good',
  };
}
