/** The panels, each loaded when it is first opened. To add one: an entry here and its id. */
import type { Component } from 'svelte';
import type { PanelId } from '../app/panel.svelte';

export const PANELS: Record<PanelId, () => Promise<{ default: Component }>> = {
  card: () => import('../cards/Card.svelte'),
  about: () => import('./About.svelte'),
  task: () => import('../exercises/Task.svelte'),
  'make-exercise': () => import('../exercises/MakeExercise.svelte'),
  why: () => import('./Why.svelte'),
  recovery: () => import('./RecoverySteps.svelte'),
  events: () => import('./Events.svelte'),
  checks: () => import('./Checks.svelte'),
  messages: () => import('./Messages.svelte'),
  settings: () => import('./Settings.svelte'),
  branches: () => import('./Branches.svelte'),
  share: () => import('./Share.svelte'),
  bugs: () => import('./KnownBugs.svelte'),
  failure: () => import('./FindFailure.svelte'),
  rule: () => import('../rules/WriteRule.svelte'),
  logs: () => import('./Logs.svelte'),
  home: () => import('../learn/Home.svelte'),
};
