/** Opens exercises, shows their task, and passes a student's answers to the core. */
import { untrack } from 'svelte';
import { SvelteMap } from 'svelte/reactivity';
import type { Page } from '../app/page.svelte';
import type { StudentAnswer } from '../core/core';
import { EXERCISES } from './catalogue';

const FILES = import.meta.glob<string>('./files/*.toml', { query: '?raw', import: 'default' });

async function exerciseText(id: string): Promise<string> {
  const load = FILES[`./files/${id}.toml`];
  if (load !== undefined) return load();
  const known = EXERCISES.map((one) => one.id).join(', ');
  throw new Error(`there is no exercise "${id}". Choose one of ${known}`);
}

export class Exercises {
  /** Answers that are not confirmed yet, by the place of their question. They outlast the panel. */
  readonly chosen = new SvelteMap<number, string>();
  readonly #page: Page;

  constructor(page: Page) {
    this.#page = page;
  }

  /** Shows the task when an exercise opens, and when its questions hold the run. Call it once. */
  follow(): void {
    const { session, panel } = this.#page;
    const openedWith = $derived(session.exercise && session.opened);
    $effect(() => {
      void openedWith;
      untrack(() => this.chosen.clear());
    });
    $effect(() => {
      void session.timesHeld;
      if (openedWith !== undefined) untrack(() => this.#showTask());
      else untrack(() => panel.drop('task'));
    });
  }

  #showTask(): void {
    const { panel, views } = this.#page;
    if (panel.shown === 'home') views.show('cluster');
    panel.close();
    panel.open('task');
  }

  async open(id: string): Promise<void> {
    const title = "Can't open this exercise";
    await this.#page.scenarios.openLoading(exerciseText(id), title);
  }

  /** Opens what `?exercise=` or `?scenario=` names, and removes it, so that a reload continues the run. */
  async openAddress(): Promise<void> {
    const url = new URL(location.href);
    const [exercise, scenario] = ['exercise', 'scenario'].map((name) => {
      const id = url.searchParams.get(name);
      url.searchParams.delete(name);
      return id;
    });
    if (exercise == null && scenario == null) return;
    history.replaceState(history.state, '', url);
    if (exercise != null) await this.open(exercise);
    else if (scenario != null) await this.#page.openScenario(scenario);
  }

  async answer(changes: StudentAnswer): Promise<void> {
    const { session } = this.#page;
    const file = session.exercise?.file;
    if (file === undefined) return;
    await session.go('answerExercise', { ...file, answer: { ...file.answer, ...changes } });
  }
}
