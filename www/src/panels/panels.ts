/** The component of each panel. They load together after the first frame. A new panel also needs a `PanelId`. */
import type { Component } from 'svelte';
import type { PanelId } from '../app/panel-state.svelte';
import Card from '../cards/Card.svelte';
import Editor from '../editor/Editor.svelte';
import MakeExercise from '../exercises/MakeExercise.svelte';
import Task from '../exercises/Task.svelte';
import TablePanel from '../given-logs/TablePanel.svelte';
import KeyHistory from '../keys/KeyHistory.svelte';
import Home from '../learn/Home.svelte';
import WriteRule from '../rules/WriteRule.svelte';
import SourcePanel from '../source/SourcePanel.svelte';
import StorySteps from '../stories/StorySteps.svelte';
import About from './About.svelte';
import AnyChecks from './AnyChecks.svelte';
import Branches from './Branches.svelte';
import Events from './Events.svelte';
import FindFailure from './FindFailure.svelte';
import KnownBugs from './KnownBugs.svelte';
import Logs from './Logs.svelte';
import Messages from './Messages.svelte';
import RecoverySteps from './RecoverySteps.svelte';
import Settings from './Settings.svelte';
import Share from './Share.svelte';
import Why from './Why.svelte';

export const PANELS: Record<PanelId, Component> = {
  card: Card,
  about: About,
  story: StorySteps,
  key: KeyHistory,
  task: Task,
  'make-exercise': MakeExercise,
  why: Why,
  source: SourcePanel,
  recovery: RecoverySteps,
  events: Events,
  checks: AnyChecks,
  messages: Messages,
  settings: Settings,
  branches: Branches,
  edit: Editor,
  table: TablePanel,
  share: Share,
  bugs: KnownBugs,
  failure: FindFailure,
  rule: WriteRule,
  logs: Logs,
  home: Home,
};
