/** What the mouse and a finger do on the stage: clicks, gestures and menus. */

import type { SVGAttributes } from 'svelte/elements';
import { on } from 'svelte/events';
import type { Point, Route } from '../../drawing/geometry';
import { linkName, type placePipes } from '../../drawing/links';
import { nearestMessage, type placeMessages } from '../../drawing/message-positions';
import { HIT_RADIUS } from '../../drawing/message-shapes';
import type { LinkEnds, MessageView } from '../../engine/core';
import type { OpenMenu } from '../../state/commands/menus';
import {
  clientMenu,
  linkMenu,
  type MenuEntry,
  messageMenu,
  serverMenu,
  siteMenu,
  stageMenu,
} from '../../state/commands/menus';
import type { Page } from '../../state/context';
import type { Gesture } from '../../state/session/gesture.svelte';
import { pointIn } from '../../ui/scale.svelte';

/** How long a finger has to rest to open a menu, in milliseconds. */
const LONG_PRESS = 500;

/** What the stage shows at the time of an event. */
interface Drawn {
  element(): SVGSVGElement | undefined;
  servers(): readonly Point[];
  pipes(): ReturnType<typeof placePipes>;
  manyMessages(): ReturnType<typeof placeMessages>;
  routeOf(message: MessageView): Route | undefined;
}

/**
 * Returns the event handlers for the stage's `<svg>`. Call it in a component, because it creates
 * effects.
 */
export function pointerHandlers(
  page: Page,
  gesture: Gesture,
  drawn: Drawn,
  onhover: (at: Point | undefined) => void,
): SVGAttributes<SVGSVGElement> {
  const { session, tool, zoom, panel } = page;
  const { shown } = session;

  $effect(() => {
    zoom.dropTime = gesture.drag?.timelineTime;
  });
  // A finger on something drags it; anywhere else it may scroll or zoom.
  $effect(() => {
    const drawing = drawn.element();
    if (!drawing) return undefined;
    const preventScroll = (event: Event): void => {
      if (gesture.pressed) event.preventDefault();
    };
    return on(drawing, 'touchmove', preventScroll, { passive: false });
  });

  const pointOf = (event: MouseEvent): Point => pointIn(drawn.element(), event);
  /** Returns what the pointer is on. */
  function targetOf(event: MouseEvent): {
    message?: MessageView | undefined;
    node?: number;
    client?: number;
    link?: LinkEnds | undefined;
  } {
    const target = event.target instanceof Element ? event.target : undefined;
    const name = (kind: string): string | undefined =>
      target?.closest(`[data-${kind}]`)?.getAttribute(`data-${kind}`) ?? undefined;
    const [node, client, message, link, pipe] = ['node', 'client', 'message', 'link', 'pipe'].map(
      name,
    );

    // A pipe wins over its messages, which would leave no place to click a full one.
    if (pipe) return { link: drawn.pipes()[Number(pipe)]?.link.ends };
    if (message) return { message: shown.messages.find(({ id }) => id === Number(message)) };
    // Messages on the canvas have no elements of their own, so they are found by position.
    const near = nearestMessage(drawn.manyMessages(), pointOf(event), HIT_RADIUS);
    if (near) return { message: near };
    if (node) return { node: Number(node) };
    if (client) return { client: Number(client) };
    if (link) {
      const [from = 0, to = 0] = link.split('-').map(Number);
      return { link: { from, to } };
    }
    return {};
  }

  /** Whether the next click only ends a gesture, and must be ignored. */
  let ignoreClick = false;
  let longPressTimer = 0;
  let isLongPress = false;

  /**
   * On a phone, the menu of a long press may open below the finger. Lifting it must not choose an
   * entry.
   */
  function ontouchend(event: TouchEvent): void {
    if (isLongPress && event.cancelable) event.preventDefault();
  }

  function onpointerdown(event: PointerEvent): void {
    ignoreClick = false;
    isLongPress = false;
    clearTimeout(longPressTimer);
    if (!event.isPrimary || event.button !== 0) return;

    if (event.pointerType === 'touch') {
      longPressTimer = window.setTimeout(() => {
        ignoreClick = true;
        isLongPress = true;
        gesture.cancel();
        openMenu(event);
      }, LONG_PRESS);
    }

    if (shown.trace) return;
    const { message, node, client } = targetOf(event);
    if (message) {
      const route = drawn.routeOf(message);
      if (route && tool.fault?.on !== 'message') gesture.press(pointOf(event), { message, route });
    } else if (node === undefined && client === undefined && !isButton(event)) {
      gesture.press(pointOf(event));
    }
  }
  const isButton = (event: Event): boolean =>
    event.target instanceof Element &&
    event.target.closest('.way, [data-model], [data-cached], [data-chip]') !== null;

  function onpointermove(event: PointerEvent): void {
    const at = pointOf(event);
    onhover(event.pointerType === 'mouse' ? at : undefined);
    const timelineTime = zoom.timeAt(event.clientX, event.clientY);
    if (!gesture.move(at, drawn.servers(), { duplicate: event.altKey, timelineTime })) return;
    clearTimeout(longPressTimer);
    ignoreClick = true;
    drawn.element()?.setPointerCapture(event.pointerId);
  }

  function onpointerup(): void {
    clearTimeout(longPressTimer);
    if (gesture.stroke && tool.fault?.id === 'cut') tool.cancel();
    void gesture.release();
  }

  function onclick(event: MouseEvent): void {
    if (ignoreClick) {
      ignoreClick = false;
      event.stopPropagation();
      return;
    }
    const { message, link, node, client } = targetOf(event);
    if (message) {
      event.stopPropagation();
      if (!tool.clickMessage(message)) page.openMessage(message.id);
    } else if (link && !isButton(event)) {
      session.select({ link });
    } else if (node === undefined && client === undefined && !isButton(event) && !tool.fault) {
      panel.clear();
    }
  }

  function openMenu(event: MouseEvent): void {
    const menu = menuFor(event);
    if (menu) page.menu = { ...menu, at: { x: event.clientX, y: event.clientY } };
  }
  function menuFor(event: MouseEvent): Omit<OpenMenu, 'at'> | undefined {
    const { message, node, client, link } = targetOf(event);
    const server = shown.nodes.find(({ id }) => id === node);
    const shownClient = shown.clients.find(({ id }) => id === client);
    const menu = (label: string, entries: readonly MenuEntry[]) => ({ label, entries });
    if (message) return menu('Message', messageMenu(page, message));
    if (server) return menu(shown.nameOf(server.id), serverMenu(page, server));
    if (shownClient) return menu(`c${shownClient.id}`, clientMenu(page, shownClient));
    if (link) return menu(linkName(link), linkMenu(page, link));
    const area = event.target instanceof Element ? event.target.closest('[data-site]') : null;
    const sites = shown.stage?.network.sites ?? [];
    const site = sites.find(({ name }) => name === area?.getAttribute('data-site'));
    return site ? menu(site.name, siteMenu(page, site)) : menu('Cluster', stageMenu(page));
  }

  return {
    onpointerdown,
    onpointermove,
    onpointerup,
    ontouchend,
    onpointerleave: () => onhover(undefined),
    onpointercancel() {
      clearTimeout(longPressTimer);
      gesture.cancel();
    },
    onclickcapture: onclick,
    oncontextmenu(event) {
      event.preventDefault();
      openMenu(event);
    },
  };
}
