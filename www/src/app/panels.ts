/**
 * The component of each panel. They load together, after the WebAssembly module. A new panel also
 * needs a `PanelId`.
 */
import type { Component } from 'svelte';
import Card from '../features/cards/Card.svelte';
import TablePanel from '../features/custom-logs/TablePanel.svelte';
import Editor from '../features/editor/Editor.svelte';
import MakeExercise from '../features/exercises/MakeExercise.svelte';
import Task from '../features/exercises/Task.svelte';
import KeyHistory from '../features/keys/KeyHistory.svelte';
import Home from '../features/learn/Home.svelte';
import About from '../features/panels/About.svelte';
import AnyChecks from '../features/panels/AnyChecks.svelte';
import Branches from '../features/panels/Branches.svelte';
import Events from '../features/panels/Events.svelte';
import FindFailure from '../features/panels/FindFailure.svelte';
import InjectedBugs from '../features/panels/InjectedBugs.svelte';
import Messages from '../features/panels/Messages.svelte';
import Settings from '../features/panels/Settings.svelte';
import Share from '../features/panels/Share.svelte';
import Why from '../features/panels/Why.svelte';
import WriteRule from '../features/rules/WriteRule.svelte';
import SourcePanel from '../features/source/SourcePanel.svelte';
import CrashMoments from '../features/stories/CrashMoments.svelte';
import StorySteps from '../features/stories/StorySteps.svelte';
import type { PanelId } from '../state/panel-state.svelte';

export const PANELS: Record<PanelId, Component> = {
  card: Card,
  about: About,
  story: StorySteps,
  crashes: CrashMoments,
  key: KeyHistory,
  task: Task,
  'make-exercise': MakeExercise,
  why: Why,
  source: SourcePanel,
  events: Events,
  checks: AnyChecks,
  messages: Messages,
  settings: Settings,
  branches: Branches,
  edit: Editor,
  table: TablePanel,
  share: Share,
  bugs: InjectedBugs,
  failure: FindFailure,
  rule: WriteRule,
  home: Home,
};
