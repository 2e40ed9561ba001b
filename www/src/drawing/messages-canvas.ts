/**
 * Draws many messages on a canvas, each only as a shape with a tail. Each look (a kind, color and
 * direction) is painted once and then copied, because painting every message anew would take longer
 * than a frame lasts.
 */
import type { MessageKind } from '../engine/core';
import { type Point, TERM_COLORS } from './geometry';
import type { PlacedMessage } from './message-positions';
import { isHeartbeat, MESSAGE_SHAPES } from './message-shapes';
import type { Palette } from './sequence-canvas';

const TAIL_LENGTH = 20;
/** Room for the tail and half a shape, in pixels. */
const REACH = TAIL_LENGTH + 8;

export class MessagePainter {
  readonly #sprites = new Map<string, OffscreenCanvas>();

  /** `scale` is how many pixels of the canvas a pixel of the page has. */
  constructor(
    private readonly palette: Palette,
    private readonly scale: number,
  ) {}

  paint(ctx: CanvasRenderingContext2D, messages: readonly PlacedMessage[]): void {
    for (const placed of messages) {
      const { x, y } = placed.at;
      ctx.drawImage(this.#spriteOf(placed), x - REACH, y - REACH, 2 * REACH, 2 * REACH);
    }
  }

  #spriteOf({ message: { kind, term }, route: { direction } }: PlacedMessage): OffscreenCanvas {
    const color = term ? (term - 1) % TERM_COLORS : undefined;
    const key = `${kind} ${color} ${direction.x.toFixed(2)} ${direction.y.toFixed(2)}`;
    const cached = this.#sprites.get(key);
    if (cached) return cached;
    const sprite = new OffscreenCanvas(2 * REACH * this.scale, 2 * REACH * this.scale);
    const ctx = sprite.getContext('2d');
    if (ctx) {
      ctx.scale(this.scale, this.scale);
      ctx.translate(REACH, REACH);
      this.#paintSprite(ctx, kind, color, direction);
    }
    this.#sprites.set(key, sprite);
    return sprite;
  }

  /** Paints one shape with its tail. Messages from and to clients have no term, and no color. */
  #paintSprite(
    ctx: OffscreenCanvasRenderingContext2D,
    kind: MessageKind,
    color: number | undefined,
    direction: Point,
  ): void {
    const { palette } = this;
    const edge = palette.edges[color ?? -1] ?? palette.faint;
    const { path, answer } = MESSAGE_SHAPES[kind];

    ctx.strokeStyle = edge;
    ctx.lineWidth = isHeartbeat(kind) ? 2 : 4;
    ctx.lineCap = 'round';
    ctx.globalAlpha = 0.35;
    ctx.beginPath();
    ctx.moveTo(0, 0);
    ctx.lineTo(-direction.x * TAIL_LENGTH, -direction.y * TAIL_LENGTH);
    ctx.stroke();
    ctx.globalAlpha = 1;

    const shape = new Path2D(`M0 0${path}`);
    ctx.fillStyle = answer ? palette.stage : (palette.terms[color ?? -1] ?? palette.soft);
    ctx.fill(shape);
    ctx.strokeStyle = answer ? edge : palette.ink;
    ctx.lineWidth = answer ? 3 : 1.6;
    ctx.lineJoin = 'round';
    ctx.stroke(shape);
  }
}
