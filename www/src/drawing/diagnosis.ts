/** The sentence of a diagnosis, and the answers of Why? and Summary without the injected bug. */
import type { Diagnosis, EventView, SummaryView, WhyView } from '../engine/core';
import { hasKind } from '../engine/event-kinds';

import { withoutPadding } from './format';

export const sentenceOf = ({ verdict, cause }: Diagnosis): string =>
  withoutPadding(`${verdict} ${cause}`.trim());

// The core hides the bug of an exercise. It doesn't know lessons, so these functions hide theirs.

export const diagnosisWithoutBug = (diagnosis: Diagnosis): Diagnosis => ({
  ...diagnosis,
  cause: diagnosis.symptom,
  links: diagnosis.links.filter((link) => link.deviation == null),
});

export const summaryWithoutBug = (summary: SummaryView): SummaryView => ({
  ...summary,
  findings: summary.findings.map((group) => ({
    ...group,
    findings: group.findings.map((finding) => ({
      ...finding,
      diagnosis: diagnosisWithoutBug(finding.diagnosis),
    })),
  })),
});

export function answerWithoutBug(why: WhyView): WhyView {
  const isBug = (event: EventView): boolean => hasKind(event, 'known-bug');
  const hidden = { caption: 'The lesson hides this event.', reason: '', rule: undefined };
  return {
    ...why,
    event: isBug(why.event) ? { ...why.event, ...hidden } : why.event,
    causes: why.causes.map((cause) => ({
      ...cause,
      events: cause.events.filter((event) => !isBug(event)),
    })),
  };
}
