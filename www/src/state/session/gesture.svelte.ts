/**
 * A gesture on the stage: dragging a message, or drawing a stroke across links or around servers.
 */

import { type DragEffect, dragEffect, timelineDropEffect } from '../../drawing/drag';
import { formatDuration, formatTime } from '../../drawing/format';
import type { Point, Route } from '../../drawing/geometry';
import { type Bends, type StrokeEffect, strokeEffect } from '../../drawing/stroke';
import type { MessageView } from '../../engine/core';
import type { Session } from './session.svelte';

/** The distance in pixels below which a movement counts as a click. */
const CLICK_DISTANCE = 5;
/** The least distance between two points of a stroke, in pixels. */
const MIN_POINT_DISTANCE = 4;

/** The inputs that decide the effect of a drag, besides its direction. */
export interface DragOptions {
  /** Whether Alt is pressed. */
  readonly duplicate: boolean;
  /** The moment of the timeline under the pointer. */
  readonly timelineTime: number | undefined;
}

interface PressedMessage {
  message: MessageView;
  route: Route;
}

interface Drag extends PressedMessage {
  from: Point;
  to: Point;
  effect: DragEffect;
  timelineTime: number | undefined;
}

export class Gesture {
  drag: Drag | undefined = $state.raw();
  stroke: { path: readonly Point[]; effect: StrokeEffect } | undefined = $state.raw();
  readonly #session: Session;
  /** Where the pointer was pressed, and on which message. */
  #pressedAt: { point: Point; on: PressedMessage | undefined } | undefined;
  #wasPlaying = false;

  constructor(
    session: Session,
    private readonly bends: Bends,
  ) {
    this.#session = session;
  }

  /** Whether the pointer has moved too far for a click. */
  get active(): boolean {
    return this.drag !== undefined || this.stroke !== undefined;
  }

  get pressed(): boolean {
    return this.#pressedAt !== undefined;
  }

  /** Begins a gesture: a drag if the pointer is `on` a message, and otherwise a stroke. */
  press(point: Point, on?: PressedMessage): void {
    this.#pressedAt = { point, on };
  }

  /** Follows the pointer. Returns whether the gesture is active. */
  move(to: Point, servers: readonly Point[], options: DragOptions): boolean {
    const pressed = this.#pressedAt;
    if (pressed === undefined) return false;
    const { point: from, on } = pressed;
    if (!this.active && Math.hypot(to.x - from.x, to.y - from.y) < CLICK_DISTANCE) return false;
    if (on) this.#dragMessage(from, to, on, options);
    else this.#extendStroke(from, to, servers);
    return true;
  }

  #dragMessage(from: Point, to: Point, on: PressedMessage, options: DragOptions): void {
    if (this.drag === undefined) this.#pause();
    const { duplicate, timelineTime } = options;
    const effect: DragEffect =
      timelineTime === undefined
        ? dragEffect(on.message, on.route, from, to, duplicate)
        : timelineDropEffect(on.message, timelineTime, this.#session.shown.time);
    this.drag = { ...on, from, to, effect, timelineTime };
  }

  #extendStroke(from: Point, to: Point, servers: readonly Point[]): void {
    const path = this.stroke?.path ?? [from];
    const last = path.at(-1);
    if (last && this.stroke && Math.hypot(to.x - last.x, to.y - last.y) < MIN_POINT_DISTANCE)
      return;
    const longer = [...path, to];
    this.stroke = {
      path: longer,
      effect: strokeEffect(longer, servers, this.#session.shown.cuts, this.bends),
    };
  }

  /** Pauses the run for the length of a drag. */
  #pause(): void {
    this.#wasPlaying = this.#session.playback.playing;
    if (this.#wasPlaying) this.#session.playback.togglePlay();
  }

  /** Ends the gesture and applies its effect. */
  async release(): Promise<void> {
    const { drag, stroke } = this;
    // A run that was playing resumes first, so that the action's steps treat it as such.
    this.cancel();
    if (stroke) await this.#applyStroke(stroke.effect);
    if (drag) await this.#applyDrag(drag);
  }

  /** Ends the gesture without an effect. */
  cancel(): void {
    const resumes = this.#wasPlaying && this.drag !== undefined;
    this.#pressedAt = undefined;
    this.drag = undefined;
    this.stroke = undefined;
    this.#wasPlaying = false;
    if (resumes && !this.#session.playback.playing) this.#session.playback.togglePlay();
  }

  async #applyDrag({ message, effect }: Drag): Promise<void> {
    if (!this.#session.shown.messages.some((inFlight) => inFlight.id === message.id)) return;
    if (effect.do === 'delay') {
      await this.#session.actions.act({ do: 'delay', message: message.id, by: `${effect.by}us` });
    } else if (effect.do !== 'nothing') {
      await this.#session.actions.act({ do: effect.do, message: message.id });
    }
  }

  /**
   * Cuts or heals the crossed links. A partition is one action; links within a group are cut one by
   * one.
   */
  async #applyStroke({ crossed, heals, groups }: StrokeEffect): Promise<void> {
    const group = (server: number): number => groups.findIndex((group) => group.includes(server));
    const isPartition = !heals && groups.length > 1;
    const isCut = (from: number, to: number): boolean =>
      this.#session.shown.cuts.some((cut) => cut.from === from && cut.to === to);
    const links = crossed
      .filter(([a, b]) => !isPartition || group(a) === group(b))
      .flatMap(([a, b]) => [
        { from: a, to: b },
        { from: b, to: a },
      ])
      .filter(({ from, to }) => isCut(from, to) === heals);
    await this.#session.actions.act(
      ...(isPartition
        ? [{ do: 'partition' as const, groups: groups.map((group) => [...group]) }]
        : []),
      ...links.map((link) => ({ do: heals ? ('mend' as const) : ('cut' as const), ...link })),
    );
  }

  /** A description of what `release` would do. */
  readonly text = $derived.by(() => {
    if (this.drag) return dragText(this.drag.effect);
    if (this.stroke) return strokeText(this.stroke.effect);
    return '';
  });
}

function dragText(effect: DragEffect): string {
  switch (effect.do) {
    case 'delay':
      return `Delay by ${formatDuration(effect.by)}: arrives at ${formatTime(effect.at)}`;
    case 'deliver':
      return 'Deliver now';
    case 'drop':
      return 'Drop';
    case 'duplicate':
      return 'Duplicate';
    case 'nothing':
      return 'Back: delay. Forward: deliver now. Aside: drop';
  }
}

function strokeText({ crossed, heals, groups }: StrokeEffect): string {
  if (crossed.length === 0) return 'Draw across links or around servers';
  const links = crossed.map(([a, b]) => `n${a}–n${b}`).join(', ');
  if (heals) return `Heal ${links}`;
  if (groups.length === 1) return `Cut ${links}`;
  return `Partition ${groups.map((group) => group.map((id) => `n${id}`).join(' ')).join(' | ')}`;
}
