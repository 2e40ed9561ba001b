/**
 * Saves what is on the stage as a picture, with the logs and the caption. Boxes and texts are
 * painted where the browser has laid them out. Drawings become images, whose styles are attributes,
 * because the page's style sheets don't apply within an image.
 */
import { wrapTo } from '../../drawing/fit-text';
import { boxOf, layoutBox } from '../../ui/scale.svelte';

/** Styles that are also SVG attributes. An opacity comes before the color that scales it. */
const STYLES = [
  'fill-opacity',
  'fill',
  'stroke-opacity',
  'stroke',
  'stroke-width',
  'stroke-dasharray',
  'stroke-dashoffset',
  'stroke-linecap',
  'stroke-linejoin',
  'paint-order',
  'opacity',
  'font-family',
  'font-size',
  'font-weight',
  'font-style',
  'letter-spacing',
  'text-anchor',
  'dominant-baseline',
  'visibility',
  'clip-path',
  'stop-opacity',
  'stop-color',
  'text-decoration',
] as const;
/** The styles that are colors, each with the attribute for its alpha. */
const OPACITIES: Readonly<Record<string, string>> = {
  fill: 'fill-opacity',
  stroke: 'stroke-opacity',
  'stop-color': 'stop-opacity',
};
/** Values that need no attribute. */
const DEFAULTS: Readonly<Record<string, string>> = {
  fill: 'rgb(0, 0, 0)',
  'fill-opacity': '1',
  stroke: 'none',
  'stroke-opacity': '1',
  'stroke-width': '1px',
  'stroke-dasharray': 'none',
  'stroke-dashoffset': '0px',
  'stroke-linecap': 'butt',
  'stroke-linejoin': 'miter',
  'paint-order': 'normal',
  opacity: '1',
  'font-style': 'normal',
  'letter-spacing': 'normal',
  'text-anchor': 'start',
  'dominant-baseline': 'auto',
  visibility: 'visible',
  'clip-path': 'none',
  'stop-color': 'rgb(0, 0, 0)',
  'stop-opacity': '1',
};
/** For each canvas, a function that paints its content again with `scale` times as many pixels. */
export const canvasPainters = new WeakMap<
  HTMLCanvasElement,
  (ctx: CanvasRenderingContext2D, scale: number) => void
>();

const SVG = 'http://www.w3.org/2000/svg';
/** The pixels of the PNG for each CSS pixel. */
const PIXELS_PER_UNIT = 2;

/** The room for drawings that reach beyond their box, in pixels. */
const MARGIN = 16;
const CAPTION = { size: 16, line: 24 };
/** The controls and panels that lie on the stage, and what only screen readers get. */
const LEFT_OUT = `[data-panel], [data-lesson], .switch, .offer, .toast, .notice, .caption button,
  [aria-label^="Time out"], .visually-hidden`;

function svgText(element: SVGSVGElement, margin: number): string {
  const { clientWidth, clientHeight } = element;
  const copy = document.createElementNS(SVG, 'svg');
  copy.append(...[...element.children].flatMap((child) => inlineStyles(child) ?? []));
  const size = [clientWidth, clientHeight].map((length) => length + 2 * margin);
  copy.setAttribute('xmlns', SVG);
  copy.setAttribute('width', String(size[0]));
  copy.setAttribute('height', String(size[1]));
  const viewBox = element.getAttribute('viewBox') ?? `${-margin} ${-margin} ${size.join(' ')}`;
  copy.setAttribute('viewBox', viewBox);
  return new XMLSerializer().serializeToString(copy);
}

async function paintDrawing(ctx: CanvasRenderingContext2D, element: SVGSVGElement): Promise<void> {
  const { left, top, width, height } = layoutBox(element);
  if (width === 0 || height === 0) return;
  const isClipped =
    element.hasAttribute('viewBox') || getComputedStyle(element).overflow === 'hidden';
  const margin = isClipped ? 0 : MARGIN;
  const image = await loadImage(svgText(element, margin));
  // A small stage scales its drawing down.
  const around = (margin * width) / element.clientWidth;
  ctx.drawImage(image, left - around, top - around, width + 2 * around, height + 2 * around);
}

/** Paints an element's background and borders. */
function paintBox(ctx: CanvasRenderingContext2D, box: DOMRect, style: CSSStyleDeclaration): void {
  const { x, y, width, height } = box;
  const corner = style.borderTopLeftRadius;
  const radius = Number.parseFloat(corner) * (corner.endsWith('%') ? width / 100 : 1);
  ctx.fillStyle = style.backgroundColor;
  ctx.beginPath();
  ctx.roundRect(x, y, width, height, radius);
  ctx.fill();

  const thick = (side: string): number =>
    Number.parseFloat(style.getPropertyValue(`border-${side}-width`));
  if (radius > 0 && thick('top') > 0) {
    ctx.strokeStyle = style.borderTopColor;
    ctx.lineWidth = thick('top');
    ctx.stroke();
    return;
  }
  const sides: Record<string, [number, number, number, number]> = {
    top: [x, y, width, thick('top')],
    bottom: [x, box.bottom, width, -thick('bottom')],
    left: [x, y, thick('left'), height],
    right: [box.right, y, -thick('right'), height],
  };
  for (const [side, rect] of Object.entries(sides)) {
    ctx.fillStyle = style.getPropertyValue(`border-${side}-color`);
    ctx.fillRect(...rect);
  }
}

/** Paints each word at its place, which keeps the line breaks. A hyphen may end a line too. */
function paintText(ctx: CanvasRenderingContext2D, node: Text): void {
  const range = new Range();
  for (const { 0: word, index } of node.data.matchAll(/[^\s-]+-?|-/g)) {
    range.setStart(node, index);
    range.setEnd(node, index + word.length);
    const { left, top, width } = layoutBox(range);
    ctx.fillText(word, left, top + ctx.measureText(word).fontBoundingBoxAscent, width);
  }
}

/** Returns the text that a field of a form shows, which has no node to measure. */
function textInField(element: Element): string | undefined {
  if (element instanceof HTMLSelectElement) return element.selectedOptions[0]?.text;
  const hasText = element instanceof HTMLInputElement && ['text', 'number'].includes(element.type);
  return hasText ? element.value : undefined;
}

async function paint(ctx: CanvasRenderingContext2D, element: Element): Promise<void> {
  const style = getComputedStyle(element);
  const isShown = style.display === 'contents' || element.checkVisibility();
  if (!isShown || style.visibility === 'hidden' || element.matches(LEFT_OUT)) return;

  const box = layoutBox(element);
  ctx.save();
  ctx.globalAlpha *= Number(style.opacity);
  if (element instanceof HTMLCanvasElement) {
    ctx.translate(box.left, box.top);
    canvasPainters.get(element)?.(ctx, PIXELS_PER_UNIT);
  } else if (element instanceof SVGSVGElement) {
    await paintDrawing(ctx, element);
  } else {
    paintBox(ctx, box, style);
    if (style.overflow !== 'visible') {
      ctx.beginPath();
      ctx.rect(box.x, box.y, box.width, box.height);
      ctx.clip();
    }
    ctx.font = `${style.fontStyle} ${style.fontWeight} ${style.fontSize} ${style.fontFamily}`;
    ctx.fillStyle = style.color;
    const value = textInField(element);
    const baseline = box.y + (box.height + 0.72 * Number.parseFloat(style.fontSize)) / 2;
    if (value) ctx.fillText(value, box.x + Number.parseFloat(style.paddingLeft), baseline);
    for (const child of element.childNodes) {
      if (child instanceof Text) paintText(ctx, child);
      else if (child instanceof Element) await paint(ctx, child);
    }
  }
  ctx.restore();
}

/** Returns the stage without what a sheet covers of it, and with the log strip below it. */
function areaOf(stage: Element, strip: Element | null): DOMRect {
  const { x, y, width, bottom } = layoutBox(stage);
  const sheet = stage.matches('.sheets') ? stage.querySelector('[data-panel]') : null;
  const end = strip ? layoutBox(strip).bottom + MARGIN / 2 : (boxOf(sheet)?.top ?? bottom);
  return new DOMRect(x - MARGIN / 2, y, width + MARGIN, end - y);
}

/** Paints the stage. `caption` is written below it, for what the stage itself doesn't say. */
export async function toPng(stage: Element, caption: string): Promise<Blob> {
  const strip = document.querySelector('footer [data-strip]');
  const area = areaOf(stage, strip);
  const lines = caption === '' ? [] : wrapTo(caption, area.width - 3 * MARGIN, CAPTION.size);
  const captionHeight = lines.length && lines.length * CAPTION.line + MARGIN;

  const canvas = document.createElement('canvas');
  canvas.width = Math.round(area.width * PIXELS_PER_UNIT);
  canvas.height = Math.round((area.height + captionHeight) * PIXELS_PER_UNIT);
  const ctx = canvas.getContext('2d');
  if (ctx === null) throw new Error('This browser draws no pictures.');

  ctx.scale(PIXELS_PER_UNIT, PIXELS_PER_UNIT);
  ctx.translate(-area.x, -area.y);
  for (const part of [...stage.children, ...(strip ? [strip] : [])]) await paint(ctx, part);

  const { color, backgroundColor, fontFamily } = getComputedStyle(stage);
  ctx.clearRect(area.x, area.bottom, area.width, captionHeight);
  ctx.font = `600 ${CAPTION.size}px ${fontFamily}`;
  ctx.fillStyle = color;
  ctx.textAlign = 'center';
  for (const [at, line] of lines.entries())
    ctx.fillText(line, area.x + area.width / 2, area.bottom + (at + 1) * CAPTION.line);

  ctx.resetTransform();
  ctx.globalCompositeOperation = 'destination-over';
  ctx.fillStyle = backgroundColor;
  ctx.fillRect(0, 0, canvas.width, canvas.height);

  const blob = await new Promise<Blob | null>((done) => canvas.toBlob(done, 'image/png'));
  if (blob === null) throw new Error("This browser can't write the picture.");
  return blob;
}

async function loadImage(svg: string): Promise<HTMLImageElement> {
  const url = URL.createObjectURL(new Blob([svg], { type: 'image/svg+xml' }));
  try {
    const picture = new Image();
    picture.src = url;
    await picture.decode();
    return picture;
  } finally {
    URL.revokeObjectURL(url);
  }
}

/** Copies an element and its children, with styles as attributes; undefined if it is hidden. */
function inlineStyles(element: Element): Element | undefined {
  const style = getComputedStyle(element);
  if (element.namespaceURI !== SVG || style.display === 'none') return undefined;

  const copy = document.createElementNS(SVG, element.localName);
  for (const { name, value } of element.attributes) {
    if (GEOMETRY.test(name) && !STYLES.some((styleName) => styleName === name)) {
      copy.setAttribute(name, value);
    }
  }
  if (!copy.hasAttribute('transform') && style.transform !== 'none') {
    copy.setAttribute('transform', style.transform);
  }

  // An image can't load the page's font, so a line of text is held to the width that it has there.
  if (element instanceof SVGTextElement && element.querySelector('tspan[x]') === null) {
    copy.setAttribute('textLength', String(element.getComputedTextLength()));
    copy.setAttribute('lengthAdjust', 'spacingAndGlyphs');
  }

  const isText = element.localName === 'text' || element.localName === 'tspan';
  for (const name of STYLES) {
    const value = style.getPropertyValue(name);
    if (!isText && /^(font|letter|text|dominant)/.test(name)) continue;
    if (name in OPACITIES && value !== 'none') copyColor(copy, name, value);
    else if (value !== '' && value !== DEFAULTS[name]) copy.setAttribute(name, value);
  }

  for (const child of element.childNodes) {
    if (child instanceof Text) copy.append(child.data);
    else if (child instanceof Element) copy.append(...[inlineStyles(child) ?? []].flat());
  }
  return copy;
}

/** Attributes that are copied. */
const GEOMETRY =
  /^(x|y|x1|y1|x2|y2|cx|cy|r|rx|ry|d|dx|dy|width|height|points|transform|pathLength|viewBox|id|offset|preserveAspectRatio|pattern\w+)$/;

function copyColor(copy: Element, name: string, value: string): void {
  // The gradient itself is copied too.
  const gradient = /^url\("?[^#]*(#[^")]+)/.exec(value)?.[1];
  if (gradient) {
    copy.setAttribute(name, `url(${gradient})`);
    return;
  }
  const { color: hex, alpha } = toHex(value);
  if (hex !== '#000000' || name !== 'fill') copy.setAttribute(name, hex);
  if (alpha >= 1) return;
  const attribute = OPACITIES[name] ?? 'opacity';
  const opacity = Number(copy.getAttribute(attribute) ?? 1) * alpha;
  copy.setAttribute(attribute, String(Number(opacity.toFixed(4))));
}

const hexColors = new Map<string, { color: string; alpha: number }>();

/** Converts any CSS color to hex, because not all viewers of SVG know the newer notations. */
function toHex(value: string): { color: string; alpha: number } {
  const cached = hexColors.get(value);
  if (cached !== undefined) return cached;
  const ctx = new OffscreenCanvas(1, 1).getContext('2d', { willReadFrequently: true });
  if (ctx === null) return { color: '#000000', alpha: 1 };
  ctx.fillStyle = value;
  ctx.fillRect(0, 0, 1, 1);
  const [r = 0, g = 0, b = 0, a = 255] = ctx.getImageData(0, 0, 1, 1).data;
  const digits = [r, g, b].map((part) => part.toString(16).padStart(2, '0')).join('');
  const hex = { color: `#${digits}`, alpha: a / 255 };
  hexColors.set(value, hex);
  return hex;
}
