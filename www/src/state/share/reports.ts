/** Turns what Why?, Summary, the steps and a comparison show into reports for "Copy as Markdown". */
import { failureText } from '../../drawing/checks';
import { formatCount, formatTime } from '../../drawing/format';
import type { CompareReport, CompareSetup, Diagnosis, SummaryView } from '../../engine/core';
import { errorText } from '../../engine/error-text';
import { hasKind } from '../../engine/event-kinds';
import type { Page } from '../context';
import {
  type Item,
  type Markup,
  phrased,
  prose,
  quoting,
  type Report,
  type Section,
  type Text,
  toMarkdown,
} from './markdown';

/** The most actions that a set-up lists. The link has all. */
const MAX_ACTIONS = 20;

/** Writes a report as Markdown, with its set-up and a link. */
export function markdownOf(page: Page, { title, setUp, sections }: Report): string {
  let link: { address: string } | { reason: string };
  try {
    link = { address: page.scenarios.link() };
  } catch (error) {
    link = { reason: `There is no link. ${errorText(error)}` };
  }
  const lines = (setUp ?? runLines(page)).map((line) => ({ title: line }));
  const blocks = [{ items: setUp ? lines : [...lines, ...actionItems(page)] }];
  return toMarkdown(title, [{ heading: 'Set-up', blocks }, ...sections], link);
}

const withCode = (label: string, text: string): Markup =>
  phrased([{ text: `${label}: ` }, { text, isCode: true }]);

const ruleLines = ({ rules }: Page): Text[] =>
  Object.entries(rules.inRun).flatMap(([rule, text]) =>
    text === '' ? [] : withCode(`Custom ${rule} rule`, text),
  );

function runLines(page: Page): Text[] {
  const { shown } = page.session;
  const { name = '', seed, mutants = [] } = shown.scenario ?? {};
  const servers = formatCount(shown.nodes.length, 'server');
  if (shown.trace) return [`A trace of ${servers}`];
  if (shown.recording) return [`A recording of ${servers}, release ${shown.recording.release}`];

  const bugs = page.lessons.hidesBug ? [] : mutants;
  const settings = shown.settings
    .flatMap((table) => table.settings)
    .filter((setting) => setting.given !== setting.default)
    .map(({ path, given }) => `${path} = ${given}`);
  return [
    `${name}: ${servers}, seed ${seed}`,
    ...bugs.map((bug) => `Injected bug: ${bug}`),
    ...ruleLines(page),
    ...(settings.length > 0 ? [withCode('Settings', settings.join(', '))] : []),
  ];
}

/** Lists the reader's own actions and the faults. The scenario's requests are only counted. */
function actionItems({ session: { shown } }: Page): Item[] {
  const actions = shown.scenario?.actions ?? [];
  const notable = actions.filter(({ byHand, place }) => byHand || !place.startsWith('c'));
  const listed = notable
    .toSorted((a, b) => Number(b.byHand) - Number(a.byHand))
    .slice(0, MAX_ACTIONS)
    .toSorted((a, b) => a.time - b.time);
  const counted = (count: number, what: string): Item[] =>
    count > 0 ? [{ title: formatCount(count, what) }] : [];
  return [
    ...listed.map(({ time, sentence, marked }) => ({ time, title: quoting(sentence, marked) })),
    ...counted(notable.length - listed.length, 'more action'),
    ...counted(actions.length - notable.length, 'scripted client action'),
  ];
}

/** Unlike the panels, a report abbreviates no value in a diagnosis. */
const conclusion = ({ verdict, cause, marked }: Diagnosis): Markup =>
  quoting(`${verdict} ${cause}`, marked);

const keyEvents = (items: readonly Item[]): Section => ({
  heading: 'Key events',
  blocks: [{ items }],
});

const verdict = (...paragraphs: (Text | undefined)[]): Section => ({
  heading: 'Verdict',
  blocks: paragraphs.map((paragraph) => ({ paragraph: paragraph ?? '' })),
});

/** Says which checks have failed until the moment shown. */
function checksText({ session: { shown } }: Page): string[] {
  if (shown.isObserved || shown.trace) return [];
  const firstFailures = shown.violations.filter(
    ({ check }, at, all) => all.findIndex((other) => other.check === check) === at,
  );
  if (firstFailures.length === 0) return [`No check has failed until ${formatTime(shown.time)}.`];
  return firstFailures.map((failure) => `Check failed: ${failure.check}. ${failureText(failure)}`);
}

/** Reports the open steps of a story, of an incident or of what follows an action. */
export function stepsReport(page: Page): Report {
  const { story, session, lessons } = page;
  const { scenario, trace } = session.shown;
  const steps = story.steps.filter(
    ({ time, event }) => time != null && !(lessons.hidesBug && hasKind(event, 'known-bug')),
  );
  const items = steps.map(({ time, step, marked }) => ({
    time,
    title: quoting(step.title, marked),
    // A generated text quotes commands, which must not be read as markup.
    text: story.generated || trace ? quoting(step.text, marked) : prose(step.text),
  }));
  const isChanged = story.view?.run === 'changed';
  const title = story.generated?.title ?? trace?.failure?.title ?? scenario?.name ?? 'Steps';
  const marked = steps.flatMap((step) => step.marked ?? []);
  return {
    title: quoting(title, marked),
    sections: [
      keyEvents(items),
      verdict(
        isChanged ? 'The run was changed, so it may differ from the texts of these steps.' : '',
        trace?.failure?.title,
        ...checksText(page),
      ),
    ],
  };
}

function diagnosisReport(diagnosis: Diagnosis, otherwise: readonly Item[]): Report {
  const { question, marked } = diagnosis;
  const links = diagnosis.links.map(({ time, title, detail }) => ({
    time,
    title: quoting(title, marked),
    text: quoting(detail, marked),
  }));
  return {
    title: quoting(question, marked),
    sections: [
      keyEvents(links.length > 0 ? links.toReversed() : otherwise),
      verdict(conclusion(diagnosis)),
    ],
  };
}

/** Reports the answer of Why?, oldest event first. */
export function whyReport({ focus }: Page): Report {
  const { answer, diagnosis, question, rows } = focus;
  const marked = answer?.marked;
  const causes = rows.toReversed().map(({ cause, times }) => ({
    time: cause.time,
    title: quoting(times > 1 ? `${cause.short}, ${times} times` : cause.short, marked),
  }));
  if (diagnosis) return diagnosisReport(diagnosis, causes);

  const { caption = '', reason = '' } = answer?.event ?? {};
  return {
    title: quoting(question ?? caption, marked),
    sections: [keyEvents(causes), verdict(quoting(`${caption} ${reason}`, marked), answer?.origin)],
  };
}

export function summaryReport(summary: SummaryView): Report {
  const findings = summary.findings.map(({ title, findings, more }): Section => {
    const items = findings.map(({ time, title, diagnosis }) => ({
      time,
      title: quoting(title, diagnosis.marked),
      text: conclusion(diagnosis),
    }));
    return {
      heading: title,
      blocks: [{ items }, { paragraph: more > 0 ? `And ${more} more.` : '' }],
    };
  });
  const incidents = summary.incidents.map(({ time, title, times, lines, marked }) => ({
    time,
    title: quoting(times > 1 ? `${title}, ${times} times` : title, marked),
    text: phrased(lines.flatMap((line) => [...line, { text: ' ' }])),
  }));
  const alerts = summary.alerts.map(({ time, caption, times }) => ({
    time,
    title: times > 1 ? `${caption} (${times} times)` : caption,
  }));
  return {
    title: summary.title,
    sections: [
      ...findings,
      keyEvents(incidents),
      { heading: 'Alerts', blocks: [{ items: alerts }] },
      verdict(`${summary.title}. ${summary.about}`, ...summary.lacks),
    ],
  };
}

export function comparisonReport(page: Page, setup: CompareSetup, report: CompareReport): Report {
  const { recording, scenario } = page.session.shown;
  const common = page.lessons.hidesBug ? [] : (setup.common ?? []);
  const rows = report.rows.filter(({ lines }) => lines.some(({ dots }) => dots.length > 0));
  const labels = [...new Set(rows.flatMap(({ lines }) => lines.map(({ label }) => label)))];
  const table = rows.map(({ name, lines, verdict }) => [
    name,
    ...labels.map((label) => lines.find((line) => line.label === label)?.typical ?? ''),
    verdict,
  ]);
  return {
    title: setup.question ?? 'Comparison of A and B',
    setUp: [
      ...(recording ? runLines(page) : [`Based on: ${scenario?.name}`, ...ruleLines(page)]),
      ...(common.length > 0 ? [`Both: ${common.join(', ')}`] : []),
      `A: ${setup.sides[0]}`,
      `B: ${setup.sides[1]}`,
    ],
    sections: [
      { heading: 'Measures', blocks: [{ table: [['Measure', ...labels, 'Result'], ...table] }] },
      verdict(
        report.headline,
        report.about,
        report.mismatch,
        ...(setup.warnings ?? []),
        ...report.notes,
      ),
    ],
  };
}
