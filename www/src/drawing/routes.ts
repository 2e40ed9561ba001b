/** The routes of messages on the stage, between the servers, the clients and the eviction model. */
import type { MessageView } from '../engine/core';
import {
  around,
  CARD,
  cardPlace,
  type Place,
  type Route,
  routeAround,
  routeThrough,
  type StageLayout,
  serverPlace,
  straightRoute,
} from './geometry';
import { cutOnRoute, type dividingLine } from './partition';
import type { siteLines } from './sites';

/** How far from the center of the model or a client its messages begin, in pixels. */
const RADIUS = { model: 52, narrowModel: 40, fullClient: 34, smallClient: 16 };
const PIPE_CLEARANCE = 12;

interface RouteContext {
  stage: StageLayout;
  narrow: boolean;
  showsNotes: boolean;
  divider: ReturnType<typeof dividingLine>;
  betweenSites: ReturnType<typeof siteLines>;
}

function placeOf(address: string, { stage, narrow, showsNotes }: RouteContext): Place | undefined {
  if (address === 'model')
    return { at: stage.model, radius: narrow ? RADIUS.narrowModel : RADIUS.model };
  const isServer = address.startsWith('n');
  const at = (isServer ? stage.nodes : stage.clients)[Number(address.slice(1)) - 1];
  if (at === undefined) return undefined;
  if (isServer) return serverPlace(at, stage.radius, showsNotes ? stage.noteRoom : 0);
  if (stage.clientSize === 'card') return cardPlace(at, CARD);
  return { at, radius: stage.clientSize === 'full' ? RADIUS.fullClient : RADIUS.smallClient };
}

function findRoute(from: string, to: string, context: RouteContext): Route | undefined {
  const { stage, betweenSites } = context;
  const a = placeOf(from, context);
  const b = placeOf(to, context);
  // A message to its own sender, which a trace can have, gets no route.
  if (a === undefined || b === undefined || from === to) return undefined;

  if (from.startsWith('n') && to.startsWith('n')) {
    const pipe = betweenSites.bends(Number(from.slice(1)), Number(to.slice(1)));
    return pipe ? routeThrough(a, b, pipe) : straightRoute(a, b);
  }

  const others = stage.nodes.filter((node) => node !== a.at && node !== b.at);
  const cards =
    stage.clientSize === 'card' ? stage.clients.filter((at) => at !== a.at && at !== b.at) : [];
  const boxes = cards.map((at) => around(at, CARD.width / 2, CARD.height / 2, CARD.height / 2));
  // Avoid the lines between sites, so that a client's message doesn't seem to use their connection.
  const pipeEnds = betweenSites.lines
    .flat()
    .map((at) => around(at, PIPE_CLEARANCE, PIPE_CLEARANCE, PIPE_CLEARANCE));
  return routeAround(a, b, others, stage, [...stage.caches, ...boxes, ...pipeEnds]);
}

/**
 * Returns a function that finds a message's route. That of a blocked message has a `cut`. Routes
 * depend only on the layout, so each is computed once.
 */
export function routesIn(
  context: RouteContext,
): (ends: Pick<MessageView, 'from' | 'to'>, isBlocked?: boolean) => Route | undefined {
  const cache = new Map<string, Route | undefined>();
  return ({ from, to }, isBlocked = false) => {
    const key = `${from}>${to}`;
    if (!cache.has(key)) cache.set(key, findRoute(from, to, context));
    const route = cache.get(key);
    if (route === undefined || !isBlocked) return route;
    return { ...route, cut: Math.max(0, Math.min(1, cutOnRoute(route, context.divider))) };
  };
}
