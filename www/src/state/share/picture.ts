/**
 * Saves what the view shows as a picture. Styles become attributes, because the page's style sheets
 * don't apply within an image.
 */

/** Styles that are also SVG attributes. */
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
  'stop-color',
  'stop-opacity',
] as const;
const COLORS: readonly string[] = ['fill', 'stroke', 'stop-color'];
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

/** The margin around texts, and drawings that reach beyond their box, in pixels. */
const MARGIN = 16;
const marginOf = (element: Element): number =>
  element instanceof HTMLCanvasElement || getComputedStyle(element).overflow === 'hidden'
    ? 0
    : MARGIN;

/** Returns the visible elements with `data-picture`: drawings, and texts beside them. */
export const findPicture = (): Element[] =>
  [...document.querySelectorAll('[data-picture]')].filter(
    (element) => element.getBoundingClientRect().width > 0,
  );

function svgText(element: SVGSVGElement, margin: number): string {
  const { width, height } = element.getBoundingClientRect();
  const copy = document.createElementNS(SVG, 'svg');
  copy.append(...[...element.children].flatMap((child) => inlineStyles(child) ?? []));
  const size = [width, height].map((length) => Math.round(length) + 2 * margin);
  copy.setAttribute('xmlns', SVG);
  copy.setAttribute('width', String(size[0]));
  copy.setAttribute('height', String(size[1]));
  copy.setAttribute('viewBox', `${-margin} ${-margin} ${size.join(' ')}`);
  return new XMLSerializer().serializeToString(copy);
}

/** Returns the part of an element that is scrolled into view, with its margin. */
function visibleBox(element: Element): DOMRect {
  const box = element.getBoundingClientRect();
  const frame = element.parentElement?.getBoundingClientRect() ?? box;
  const left = Math.max(box.left, frame.left);
  const top = Math.max(box.top, frame.top);
  const right = Math.min(box.right, frame.right);
  const bottom = Math.min(box.bottom, frame.bottom);
  const margin = marginOf(element);
  return new DOMRect(
    left - margin,
    top - margin,
    right - left + 2 * margin,
    bottom - top + 2 * margin,
  );
}

async function draw(ctx: CanvasRenderingContext2D, element: Element): Promise<void> {
  const { left, top, width, height } = element.getBoundingClientRect();
  const style = getComputedStyle(element);
  if (element instanceof HTMLCanvasElement) {
    ctx.translate(left, top);
    canvasPainters.get(element)?.(ctx, PIXELS_PER_UNIT);
  } else if (element instanceof SVGSVGElement) {
    const margin = marginOf(element);
    const visible = visibleBox(element);
    ctx.beginPath();
    ctx.rect(visible.x, visible.y, visible.width, visible.height);
    ctx.clip();
    const image = await loadImage(svgText(element, margin));
    ctx.drawImage(image, left - margin, top - margin, width + 2 * margin, height + 2 * margin);
  } else {
    ctx.font = `${style.fontWeight} ${style.fontSize} ${style.fontFamily}`;
    ctx.fillStyle = toHex(style.color).color;
    ctx.textBaseline = 'middle';
    const text = element.textContent?.trim() ?? '';
    ctx.fillText(text, left + Number.parseFloat(style.paddingLeft), top + height / 2);
  }
}

export async function toPng(elements: readonly Element[]): Promise<Blob> {
  const boxes = elements.map(visibleBox);
  const left = Math.min(...boxes.map((box) => box.left));
  const top = Math.min(...boxes.map((box) => box.top));

  const canvas = document.createElement('canvas');
  const width = Math.max(...boxes.map((box) => box.right)) - left;
  const height = Math.max(...boxes.map((box) => box.bottom)) - top;
  canvas.width = Math.round(width * PIXELS_PER_UNIT);
  canvas.height = Math.round(height * PIXELS_PER_UNIT);
  const ctx = canvas.getContext('2d');
  if (ctx === null) throw new Error('This browser draws no pictures.');

  ctx.scale(PIXELS_PER_UNIT, PIXELS_PER_UNIT);
  ctx.translate(-left, -top);
  for (const element of elements) {
    ctx.save();
    await draw(ctx, element);
    ctx.restore();
  }

  ctx.resetTransform();
  ctx.globalCompositeOperation = 'destination-over';
  ctx.fillStyle = toHex(backgroundOf(elements[0])).color;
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

  const isText = element.localName === 'text' || element.localName === 'tspan';
  for (const name of STYLES) {
    const value = style.getPropertyValue(name);
    if (!isText && /^(font|letter|text|dominant)/.test(name)) continue;
    if (COLORS.includes(name) && value !== 'none') copyColor(copy, name, value);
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
  /^(x|y|x1|y1|x2|y2|cx|cy|r|rx|ry|d|dx|dy|width|height|points|transform|pathLength|viewBox|id|offset|preserveAspectRatio)$/;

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
  const opacity = Number(copy.getAttribute(`${name}-opacity`) ?? 1) * alpha;
  copy.setAttribute(`${name}-opacity`, String(Number(opacity.toFixed(4))));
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

/** Returns the background color behind an element. */
function backgroundOf(element: Element | undefined): string {
  for (let ancestor = element ?? null; ancestor !== null; ancestor = ancestor.parentElement) {
    const { backgroundColor } = getComputedStyle(ancestor);
    if (!/^(transparent|rgba\(0, 0, 0, 0\))$/.test(backgroundColor)) return backgroundColor;
  }
  return 'white';
}
