/** The table of logs that a visitor types, the core's answers about it, and the run from it. */
import { untrack } from 'svelte';
import type { Action, LogAnswers } from '../engine/core';
import { EXAMPLES } from './example-logs';
import type { Panel } from './panel-state.svelte';
import { parseString } from './parse';
import type { OwnRules } from './rules.svelte';
import type { Session } from './session/session.svelte';
import { HEADER } from './share/newest-level';
import type { Scenarios } from './share/scenarios.svelte';
import type { Views } from './views.svelte';
import type { WorkKey, WorkStore } from './work-store.svelte';

/** Makes a scenario for a table. With fixed delays, servers that do the same share a step. */
const scenarioOf = (table: string): string => `${HEADER}
name = "From your logs"
about = "The servers start with given logs. Elections are as in the paper, and timers are held."
end = "10s"
logs = ${JSON.stringify(table)}

[network]
latency = "10ms"

[disk]
sync_latency = "2ms"
`;

/** Writes the visitor's rules as a scenario's table. An empty text stands for Raft's own rule. */
function rulesTable(rules: Readonly<Record<string, string>>): string {
  const lines = Object.entries(rules)
    .filter(([, text]) => text !== '')
    .map(([name, text]) => `${name} = ${JSON.stringify(text)}\n`);
  return lines.length > 0 ? `\n[rules]\n${lines.join('')}` : '';
}

export class CustomLogs {
  text: string = $state(EXAMPLES[0].text);
  answers: LogAnswers | undefined = $state.raw();
  /** Resolves when the core has answered every edit so far. */
  #editQueue: Promise<void> = Promise.resolve();

  /** Whether the open run started from the typed table. An exercise gets no answers. */
  readonly isOfRun: boolean = $derived.by(() => {
    const { stage, exercise } = this.session.shown;
    return !exercise && this.answers !== undefined && stage?.table?.text === this.answers.text;
  });
  /** The answers, for as long as they hold for the moment shown. */
  readonly atRest: LogAnswers | undefined = $derived.by(() => {
    const { stage, hasStory } = this.session.shown;
    const isValid = this.isOfRun && stage?.table?.isAtRest && !hasStory;
    return isValid ? this.answers : undefined;
  });
  /** Who can win, if the run from the typed table has the visitor's rule or an injected bug. */
  readonly alteredElections: readonly string[] | undefined = $derived.by(() =>
    this.isOfRun ? this.session.shown.stage?.table?.alteredElections : undefined,
  );
  /** The table of the open run, unless that is an exercise. */
  readonly #runTable: string | undefined = $derived.by(() => {
    const { stage, exercise } = this.session.shown;
    return exercise ? undefined : stage?.table?.text;
  });

  constructor(
    private readonly session: Session,
    private readonly panel: Panel,
    private readonly views: Views,
    private readonly scenarios: Scenarios,
    private readonly rules: OwnRules,
    private readonly work: WorkStore,
  ) {
    // A link, a file or a story can bring a table too.
    $effect(() => {
      const table = this.#runTable;
      untrack(() => {
        if (table === undefined) panel.drop('table');
        else if (!this.isOfRun) void this.#adopt(table);
      });
    });
  }

  /** Says whether a server can win an election at the start of the run, and why. */
  election(id: number): string {
    return this.alteredElections?.[id - 1] ?? this.answers?.rows[id - 1]?.election ?? '';
  }

  /** Names the draft of the open run: a typed table from which no run can start. */
  get #key(): WorkKey {
    return { kind: 'logs', origin: this.session.provenance.origin };
  }

  async #adopt(table: string): Promise<void> {
    const { panel } = this;
    const draft = this.session.shown.hasStory ? undefined : this.work.read(this.#key, parseString);
    this.text = draft ?? table.trim();
    await this.#answer();
    if ((this.atRest || draft !== undefined) && !panel.shown) panel.open('table');
  }

  async #answer(): Promise<LogAnswers> {
    this.answers = await this.session.queue.library('logAnswers', this.text);
    return this.answers;
  }

  /** Opens the panel, with the run from its table. */
  async open({ keepsView = false } = {}): Promise<void> {
    const { session, panel, views } = this;
    const isPlayable = this.answers?.possible === true;
    const playable = isPlayable ? this.text : (this.#runTable ?? EXAMPLES[0].text);
    await this.type(this.work.read(this.#key, parseString) ?? playable);
    if (session.shown.hasStory) await this.startOver();
    panel.close();
    panel.open('table');
    if (!keepsView) views.showUsual();
  }

  /** Opens the panel with this text. If it can't be played, the run is that of another table. */
  async openWith(text: string): Promise<void> {
    await this.open({ keepsView: true });
    await this.type(text);
  }

  /** Answers a text, and starts a run from it if Raft can produce its logs. */
  type(text: string): Promise<void> {
    this.text = text;
    const update = async (): Promise<void> => {
      if (text !== this.text) return;
      const { possible } = await this.#answer();
      const words = { title: 'Your custom logs', detail: "A table that can't run yet" };
      if (possible || text.trim() === '') this.work.forget(this.#key);
      else this.work.keep({ ...this.#key, ...words, value: text });
      if (possible && !this.isOfRun) await this.startOver();
    };
    const earlier = this.#editQueue;
    this.#editQueue = this.session.queue.whileBusy(() => earlier.then(update).catch(reportError));
    return this.#editQueue;
  }

  /** Opens a new run from the table. It takes over the rules of a run from an earlier table. */
  async startOver({ keepsRules = true } = {}): Promise<void> {
    if (!this.answers?.possible) return;
    const rules = keepsRules && this.#runTable !== undefined ? rulesTable(this.rules.inRun) : '';
    await this.scenarios.openText(scenarioOf(this.answers.text) + rules);
  }

  /** Elects a server that lacks an entry. All servers run for that, so that every copy is lost. */
  async watchLoss(): Promise<void> {
    await this.#editQueue;
    const { loss, rows = [] } = this.answers ?? {};
    if (!loss) return;

    // The open run may have actions, settings, rules or bugs with which it would end differently.
    await this.startOver({ keepsRules: false });
    const down = rows.filter(({ isDown }) => isDown);
    const restarts = down.map(({ id }): Action => ({ do: 'restart', node: id }));
    await this.session.actions.actAndExplain(...restarts, { do: 'time_out', node: loss.winner });
  }
}
