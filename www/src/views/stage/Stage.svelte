<script lang="ts">
import { untrack } from 'svelte';
import { cubicInOut } from 'svelte/easing';
import { prefersReducedMotion, Tween } from 'svelte/motion';
/**
 * The stage: the drawing of servers, clients, links and messages in the middle of the page.
 * `drawing/` computes the positions, and this file stacks the layers. `inset` is how much panels
 * cover; the servers move into the rest.
 */
import { CACHE, MAX_CARDS, roomOf, viewSwitchOf } from '../../drawing/arrangement';
import { arrangeWith } from '../../drawing/figure';
import {
  around,
  type Box,
  layoutStage,
  modelBox,
  type Point,
  type Route,
  routePath,
  TERM_COLORS,
} from '../../drawing/geometry';
import { interpolate } from '../../drawing/interpolate';
import { hasLabel, readableLabels } from '../../drawing/labels';
import {
  cutLabelBoxes,
  isBetweenSites,
  isSameLink,
  onePerPipe,
  pipeFontSize,
  placePipes,
  siteOf,
} from '../../drawing/links';
import { nearestMessage, placeMessages } from '../../drawing/message-positions';
import { HIT_RADIUS } from '../../drawing/message-shapes';
import { noteBoxes, placeMajorities } from '../../drawing/notes';
import { dividingLine, placeGroupLabels } from '../../drawing/partition';
import { routesIn } from '../../drawing/routes';
import { type Group, groupsOf, siteLines } from '../../drawing/sites';
import type {
  ClientView,
  EventView,
  MessageView,
  PromptState,
  StageClient,
} from '../../engine/core';
import { offersTimeout } from '../../state/commands/elections';
import type { Page } from '../../state/context';
import { Gesture } from '../../state/session/gesture.svelte';
import PrintedOnStage from '../trace/PrintedOnStage.svelte';
import CatchUp from './CatchUp.svelte';
import Chips from './Chips.svelte';
import Client from './Client.svelte';
import ClientLines from './ClientLines.svelte';
import Connection from './Connection.svelte';
import GesturePreview from './GesturePreview.svelte';
import Holders from './Holders.svelte';
import KeyLine from './KeyLine.svelte';
import Links from './Links.svelte';
import Majorities from './Majorities.svelte';
import ManyMessages from './ManyMessages.svelte';
import Message from './Message.svelte';
import Model from './Model.svelte';
import Note from './Note.svelte';
import PartitionLabels from './PartitionLabels.svelte';
import Partitions from './Partitions.svelte';
import Pipe from './Pipe.svelte';
import { pointerHandlers } from './pointer.svelte';
import RecoveryDisk from './RecoveryDisk.svelte';
import Server from './Server.svelte';
import ServerCache from './ServerCache.svelte';
import Sites from './Sites.svelte';
import StageFigure from './StageFigure.svelte';
import TimeOutButton from './TimeOutButton.svelte';

interface Props {
  page: Page;
  inset: { left: number; right: number; top: number; bottom: number };
  narrow: boolean;
  /** Whether one election timer is labeled, for first visitors. */
  explains?: boolean;
}
let { page, inset, narrow, explains = false }: Props = $props();
const { session, tool, lessons, recovery, story, keys, figure, subject, walkthroughs } = untrack(
  () => page,
);
const { shown } = session;
const bends = (from: number, to: number): readonly Point[] | undefined =>
  betweenSites.bends(from, to);
const gesture = new Gesture(session, bends);

/** With more messages than this, each is only a shape. */
const MAX_MESSAGES = 48;
/** With more than this, only the one under the pointer has a label. Phones have room for a few. */
const MAX_LABELS = 12;
const MAX_LABELS_ON_PHONES = 4;
const MAX_CLIENTS = 64;
/** The height of a notice above the caption. */
const NOTICE_HEIGHT = 34;
const KEY_LINE_HEIGHT = 12;
/** The size of an election timer's name, with its pointer. */
const EXPLANATION = { width: 98, height: 30 };

let width = $state(0);
let height = $state(0);
let drawing = $state<SVGSVGElement>();

const showsRecovery = $derived(recovery.view !== undefined);
/**
 * Whether the run began from logs that were typed in, and no client has written yet. Its caches are
 * then hidden.
 */
const isAboutLogs = $derived(Boolean(shown.stage?.table) && shown.stage?.keys.length === 0);
/**
 * Whether the walkthrough names no client, and is about logs alone or about a recovery from which a
 * crowd of clients would distract.
 */
const isWithoutClients = $derived.by(() => {
  const subjects = story.openSteps.map((step) => step.subject);
  const isCrowdedRecovery = Boolean(subjects[0]?.recovery) && shown.clients.length > MAX_CARDS;
  const isAboutServers = (isAboutLogs && story.isOpen) || isCrowdedRecovery;
  return isAboutServers && !subjects.some((named) => named?.clients.length);
});
const promptOf = (id: number): PromptState | undefined =>
  shown.connections?.prompts.find(({ client }) => client === id);
/** The last client that has had a request since the others were left out, or 0. */
let lastActive = 0;
/**
 * The clients to draw. A table of logs and some lessons leave clients out, until they have a
 * request.
 */
const clients = $derived.by(() => {
  if (isWithoutClients) return [];
  const explainsLogs = isAboutLogs && page.panel.has('table');
  const wanted = explainsLogs ? 0 : lessons.lesson?.clients;
  if (wanted === undefined || story.isOpen) {
    lastActive = 0;
    return shown.clients.slice(0, MAX_CLIENTS);
  }

  const active = shown.clients.findLast(
    ({ id, current }) => current != null || Boolean(promptOf(id)?.open),
  );
  lastActive = Math.max(lastActive, active?.id ?? 0);
  return shown.clients.slice(0, Math.max(wanted, lastActive));
});
let wasOnTour = false;
/** The idle client, which the tour leaves out, also on the way to its next experiment. */
const hiddenClient = $derived.by(() => {
  if (!story.isPreparing) wasOnTour = walkthroughs.isOnTour;
  return wasOnTour ? page.ownWrites.resting : undefined;
});
const clientCount = $derived(clients.length);
const serverCount = $derived(shown.nodes.length);
/** The buttons that choose who times out take the room of a lesson's notes. */
const hasTimeoutButtons = $derived(
  shown.stage?.areTimersHeld === true &&
    !lessons.picture.hasNotes &&
    !walkthroughs.isOnTour &&
    !story.isPreparing &&
    !(story.isShown && !story.generated),
);
const hasNotes = $derived(lessons.picture.hasNotes || hasTimeoutButtons);
/** The model is drawn once a server asks it, or if it does not work. */
const service = $derived(
  shown.service && (shown.service.used || shown.service.mode !== 'works')
    ? shown.service
    : undefined,
);
/** Whether a story is about how many entries a server has, and not about their values. */
const isAboutLag = $derived(story.isOpen && Boolean(story.view?.lag));
const withoutCaches = $derived(isAboutLogs || isAboutLag || lessons.lesson?.hidesCaches === true);
const hasModel = $derived(service !== undefined);
const hasPanel = $derived(page.panel.shown !== undefined || lessons.lesson !== undefined);
const area = $derived({
  width,
  height,
  narrow,
  large: page.presenting.isOn,
  panel: hasPanel,
  steps: story.isOpen,
  ...inset,
});
/** The space beside the servers of a trace, for what their program has printed. */
const PRINTED_SPARE = { side: 170, above: 0, below: 0 };
const traceArea = $derived(narrow ? area : { ...area, spare: PRINTED_SPARE });
const network = $derived(shown.stage?.network);
/** The sites as JSON, so that only a real change causes a new layout. */
const groupsText = $derived(JSON.stringify(groupsOf(network, serverCount)));
const groups: readonly Group[] = $derived(JSON.parse(groupsText));
const hasSites = $derived(groups.length > 0);
/** Where a client's request is written, relative to that client. */
const requestAt = $derived.by(() => {
  if (!narrow) return 'above';
  if (inset.bottom > 0 || hasSites) return 'stacked';
  return clients.length < 3 ? 'beside' : 'below';
});
const fitted = $derived(
  shown.trace
    ? { layout: layoutStage(traceArea, serverCount, 0), place: undefined, clientLines: 0 }
    : arrangeWith(
        figure.additions,
        { ...area, notes: hasNotes, withoutCaches, model: hasModel },
        serverCount,
        clientCount,
        groups,
      ),
);
const arranged = $derived(fitted.layout);
const hasKeyLine = $derived(
  arranged.caches.length === 0 &&
    !shown.trace &&
    !figure.lag &&
    // Beside the first card, the caption has this place.
    inset.left === 0 &&
    Boolean(story.isShown || lessons.key || page.panel.shown === 'task'),
);
/** Where the lines of text below the cluster begin. */
const linesTop = $derived(arranged.bottom - (hasKeyLine ? KEY_LINE_HEIGHT : 0));
/** Whether an exercise's questions are open. What the sides can do might answer them. */
const hidesOutcome = $derived(session.playback.heldAt !== undefined);
const partition = $derived.by(() => {
  const sides = network?.sides ?? [];
  return hidesOutcome ? sides.map((side) => ({ ...side, majority: false })) : sides;
});
/**
 * The sides as JSON. They are new objects in each frame, and placing their labels is slow, so the
 * layout below depends on this text instead.
 */
const partitionText = $derived(JSON.stringify(partition));
const { layout, groupLabels } = $derived.by(() => {
  if (hasSites) return { layout: arranged, groupLabels: [] };

  void partitionText;
  const sides = untrack(() => partition);
  const room = roomOf(area);
  if (!narrow && !story.isOpen) room.bottom -= NOTICE_HEIGHT;
  room.bottom = Math.min(room.bottom, linesTop);
  const viewSwitch = viewSwitchOf(area);
  const caches = [...arranged.caches, ...viewSwitch, ...(fitted.place ? [fitted.place.box] : [])];
  const labels = placeGroupLabels(sides, { ...arranged, caches }, room, narrow);

  // If a label has no room, drop the caches for it, except in a story or a lesson, whose text says
  // the same.
  const isFixed = story.isOpen || lessons.lesson || fitted.place;
  if (isFixed || sides.every(({ isDown }, at) => isDown || labels[at]))
    return { layout: arranged, groupLabels: labels };
  const plain = layoutStage(area, serverCount, clientCount);
  return {
    layout: plain,
    groupLabels: placeGroupLabels(sides, { ...plain, caches: viewSwitch }, room, narrow),
  };
});
// The servers make room for a panel at the same pace as it opens.
const tweenFrom = (start: typeof layout): Tween<typeof layout> =>
  new Tween(start, {
    duration: 240,
    easing: cubicInOut,
    interpolate: (from, to) => (share) => interpolate(from, to, share),
  });
let layoutTween = $state.raw(untrack(() => tweenFrom(layout)));
let layoutKey = '';
$effect.pre(() => {
  const before = layoutKey;
  layoutKey = [
    innerWidth,
    height,
    serverCount,
    clientCount,
    layout.caches.length,
    groupsText,
  ].join();
  const jumps = layoutKey !== before || prefersReducedMotion.current;
  // A jump replaces the tween. With a duration of zero, Svelte would cancel only the latest
  // transition, and an earlier one could still finish at its outdated layout.
  if (jumps) layoutTween = tweenFrom(layout);
  else void untrack(() => layoutTween).set(layout);
});
const stage = $derived.by(() => {
  const { current } = layoutTween;
  // The visitor's client takes the hidden one's place, which leaves more room for a snapshot.
  return hiddenClient === 1 ? { ...current, clients: current.clients.toReversed() } : current;
});
$effect(() => {
  keys.drawnRows = Math.max(1, layout.cacheRows);
});
const notes = $derived(lessons.picture.notes);
const showsNotes = $derived(notes.some((note) => note !== undefined));
const noteRooms = $derived(noteBoxes(stage, service ? [modelBox(stage.model, narrow)] : []));
const majorities = $derived(
  placeMajorities(story.present?.subject?.majorities ?? lessons.picture.majorities, stage),
);
/** What the clients were told. An answer at which a check has failed is marked as bad. */
const clientReplies = $derived(
  shown.stage?.clients.map((client): StageClient => {
    const isAnswer = ({ kind, place }: EventView): boolean =>
      kind === 'answered' && place === `c${client.id}`;
    const isWrong = shown.violations.some(
      ({ time }) => time === shown.history.past.findLast(isAnswer)?.time,
    );
    return isWrong ? { ...client, tone: 'bad' } : client;
  }) ?? [],
);
const holders = $derived(shown.stage?.clients.filter(({ lock }) => lock).map(({ id }) => id) ?? []);
/** The color of clients that hold the same lock. It is red only once a check has failed. */
const conflict = $derived(
  holders.length < 2 ? undefined : `var(--${shown.violations.length > 0 ? 'bad' : 'warn'})`,
);
/** The name of an election timer stands above the rightmost one. A larger ring has no room. */
const explanation = $derived.by(() => {
  if (!explains || serverCount > 3) return undefined;
  const followers = stage.nodes.filter((_, at) => {
    const node = shown.nodes[at];
    return node?.status === 'up' && node.role === 'follower';
  });
  const [rightmost] = followers.toSorted((a, b) => b.x - a.x);
  if (rightmost === undefined) return undefined;
  const x = rightmost.x + stage.radius * 0.45;
  const y = rightmost.y - stage.radius * 0.98;
  const left = Math.min(x + 4, width - EXPLANATION.width);
  const box = { left, right: left + EXPLANATION.width, top: y - EXPLANATION.height, bottom: y };
  return { x: left, y: y - 15, pointer: `M${x} ${y}l6-10`, box };
});
const cutNames = $derived(shown.cuts.map(({ from, to }) => `n${from}>n${to}`).join());
const cutLinks = $derived(new Set(cutNames.split(',')));
const betweenSites = $derived(siteLines(groups, stage, (a, b) => cutLinks.has(`n${a}>n${b}`)));
const divider = $derived(hasSites ? undefined : dividingLine(partition, stage));

const routeBetween = $derived(routesIn({ stage, narrow, showsNotes, divider, betweenSites }));

/** The real ends of the messages that a server exchanges on a client's behalf, by message id. */
const forwarded = $derived(
  new Map(shown.connections?.forwarded.map((message) => [message.id, message])),
);
const routeOf = (message: MessageView): Route | undefined =>
  routeBetween(forwarded.get(message.id) ?? message, subject.isBlocked(message.id));
const isOfPaper = (id: number): boolean => clientReplies[id - 1]?.kind === 'paper';
/** Returns the route of a client's connection, or of the one that has just broken. */
function connectionRoute(id: number): Route | undefined {
  const { server, lostServer } = promptOf(id) ?? {};
  const end = server ?? (isOfPaper(id) ? undefined : lostServer);
  if (end === undefined || id === hiddenClient) return undefined;
  return routeBetween({ from: `c${id}`, to: `n${end}` });
}
/** Returns the route of a client's request, unless that goes over its connection. */
function requestRoute({ id, current, lastAnswer, target }: ClientView): Route | undefined {
  const name = `c${id}`;
  const prompt = promptOf(id);
  if (prompt?.server && !isOfPaper(id)) return undefined;
  if (!(current ?? (!prompt && lastAnswer))) return undefined;
  const sent = shown.messages.find(({ from, to }) => from === name || to === name);
  return routeBetween(sent ?? { from: name, to: `n${target}` });
}

const selected = $derived(shown.selected);
const selectedMessage = $derived(selected && 'message' in selected ? selected.message : undefined);
const selectedLink = $derived(selected && 'link' in selected ? selected.link : undefined);
const pipes = $derived(placePipes(network, shown.cuts, groups, stage, selectedLink));
function isPipeCut(one: number, other: number): boolean {
  const [from = '', to = ''] = [one, other].map((id) => siteOf(network, id));
  return pipes.some(({ link, isCut }) => isCut && isSameLink(link.ends, { from, to }));
}
const messages = $derived(
  subject.otherMessages.filter((message) => !lessons.picture.hidesMessage(message)),
);
const snapshot = $derived(subject.reached?.snapshot ?? undefined);
const manyMessages = $derived(messages.length > MAX_MESSAGES);
const placedMessages = $derived(manyMessages ? placeMessages(messages, routeOf, shown.time) : []);
/** The other texts on the stage, which the labels and chips of messages avoid. */
const textBoxes: readonly Box[] = $derived([
  ...viewSwitchOf(area),
  { left: 0, right: width, top: linesTop, bottom: height },
  ...(explanation ? [explanation.box] : []),
  ...(hasModel ? [modelBox(stage.model, narrow)] : []),
  ...(fitted.place && (figure.evidence || figure.lag) ? [fitted.place.box] : []),
  ...[...groupLabels, ...majorities].flatMap((label) => label?.box ?? []),
  ...noteRooms.filter((_, at) => hasTimeoutButtons || notes[at]),
  ...cutLabelBoxes(shown.cuts, stage.nodes),
  ...pipes.flatMap(({ boxes }) => boxes),
  ...stage.nodes
    .filter((_, at) => shown.stage?.servers[at]?.catchUp)
    .map((at) => around(at, 80, stage.radius + 32, 0)),
]);
const labels = $derived.by((): ReturnType<typeof readableLabels> => {
  if (subject.named) return new Map();
  const labelable = placeMessages(messages, routeOf, shown.time)
    .map(({ message }) => message)
    .filter(hasLabel)
    // A snapshot's pieces need no labels while a full pipe and the receiver already say the same.
    .filter(
      ({ kind }) =>
        !kind.startsWith('snapshot') || pipes.every(({ link }) => link.filledBy == null),
    );
  if (labelable.length > (narrow ? MAX_LABELS_ON_PHONES : MAX_LABELS)) return new Map();
  return readableLabels(onePerPipe(labelable, network), routeOf, shown.time, stage, textBoxes);
});
/** Where the mouse is. Of many messages, the one under it has a label. */
let pointer: Point | undefined = $state.raw();
const hovered = $derived(pointer && nearestMessage(placedMessages, pointer, HIT_RADIUS));
const fault = $derived(tool.fault);
/** Where a text stands that says what the gesture does. */
const gestureText = $derived.by(() => {
  const at = gesture.drag?.to ?? gesture.stroke?.path.at(-1);
  if (at === undefined) return undefined;
  const half = Math.min(120, width / 2);
  return { x: Math.max(half, Math.min(width - half, at.x)), y: Math.max(52, at.y) };
});

const handlers = pointerHandlers(
  untrack(() => page),
  gesture,
  {
    element: () => drawing,
    servers: () => stage.nodes,
    pipes: () => pipes,
    manyMessages: () => placedMessages,
    routeOf,
  },
  (at) => {
    pointer = at;
  },
);

function onEscape(event: KeyboardEvent): void {
  if (event.key !== 'Escape' || !gesture.active) return;
  event.preventDefault();
  gesture.cancel();
}

// The selectors of what the arrow keys move between. The whole stage is one stop for the Tab key.
const focusTargets = $derived([
  ...session.shown.nodes.map(({ id }) => `[data-node="${id}"]`),
  ...clients.flatMap(({ id }) => (id === hiddenClient ? [] : `[data-client="${id}"]`)),
  ...pipes.map((_, at) => `[data-pipe="${at}"]`),
  ...(service ? ['[data-model]'] : []),
]);
let focusTarget = $state('[data-node="1"]');
const tabindex = (selector: string): 0 | -1 =>
  selector === (focusTargets.includes(focusTarget) ? focusTarget : focusTargets[0]) ? 0 : -1;

function onkeydown(event: KeyboardEvent): void {
  const by = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 }[event.key];
  if (by === undefined || event.shiftKey) return;
  event.preventDefault();
  event.stopPropagation();
  const next =
    focusTargets[
      (focusTargets.indexOf(focusTarget) + by + focusTargets.length) % focusTargets.length
    ];
  if (next === undefined) return;
  focusTarget = next;
  drawing?.querySelector<SVGGElement>(next)?.focus();
}
</script>

<svelte:window onkeydowncapture={onEscape} />

<div class="stage" bind:clientWidth={width} bind:clientHeight={height}>
  {#if width > 0 && height > 0}
    <!-- Every gesture is a command in a card, too. -->
    <!-- svelte-ignore a11y_no_noninteractive_element_interactions -->
    <svg
      bind:this={drawing}
      {width}
      {height}
      role="group"
      aria-label="The cluster"
      data-arrows
      class={{
        aiming: fault !== undefined,
        dragging: gesture.drag !== undefined,
        pointing: hovered !== undefined,
      }}
      {onkeydown}
      {...handlers}
    >
      <defs>
        {#each { length: TERM_COLORS + 1 } as _, term (term)}
          <linearGradient id="tail-term-{term}" class="term-{term}">
            <stop offset="0" class="thin" />
            <stop offset="1" />
          </linearGradient>
          <radialGradient id="glow-term-{term}" class="term-{term}">
            <stop offset="0.5" class="glow" />
            <stop offset="1" class="thin" />
          </radialGradient>
        {/each}
      </defs>
      {#if hasSites}
        <Sites {groups} {stage} lines={betweenSites.lines} {network} {narrow} />
      {:else if partition.length > 0}
        <Partitions groups={partition} {stage} line={divider} />
      {/if}
      <Majorities {majorities} radius={stage.radius} part="areas" />
      <Links
        servers={stage.nodes}
        radius={stage.radius}
        divided={divider !== undefined}
        crossed={gesture.stroke?.effect.crossed ?? []}
        heals={gesture.stroke?.effect.heals ?? false}
        {bends}
        {isPipeCut}
        selected={selectedLink && !isBetweenSites(selectedLink)
          ? [selectedLink.from, selectedLink.to].sort().join('-')
          : undefined}
      />
      {#each pipes as pipe, at (at)}
        <Pipe
          {pipe}
          place={at}
          fontSize={pipeFontSize(stage)}
          selected={selectedLink !== undefined && isSameLink(selectedLink, pipe.link.ends)}
          tabindex={tabindex(`[data-pipe="${at}"]`)}
          onclick={() => session.select({ link: pipe.link.ends })}
        />
      {/each}
      {#if stage.clientSize === 'full' || stage.clientSize === 'card'}
        {#each clients as client (client.id)}
          {const route = $derived(requestRoute(client))}
          {#if route && !subject.mutesClient(client.id)}
            <path class="route" d={routePath(route)} />
          {/if}
        {/each}
      {/if}
      {#if stage.clientSize !== 'dot'}
        {#each clients as { id } (id)}
          {const route = $derived(connectionRoute(id))}
          {#if route}
            <Connection client={id} {route} isBroken={promptOf(id)?.server === undefined} />
          {/if}
        {/each}
      {/if}
      <PartitionLabels groups={partition} labels={hidesOutcome ? [] : groupLabels} {narrow} />
      {#each shown.nodes as node, at (node.id)}
        {const here = $derived(stage.nodes[at])}
        {const note = $derived(notes[at])}
        {const room = $derived(noteRooms[at])}
        {#if here}
          <Server
            {node}
            name={shown.nameOf(node.id)}
            reported={shown.trace?.fields}
            isObserved={shown.isObserved}
            disk={shown.details.find(({ id }) => id === node.id)?.disk}
            machine={shown.stage?.servers[at]}
            note={note?.text}
            at={here}
            radius={node.status === 'up' && node.standing === 'nonMember'
              ? stage.radius * 0.8
              : stage.radius}
            time={shown.time}
            stage={shown.stage}
            selected={selected !== undefined && 'node' in selected && selected.node === node.id}
            marked={fault?.id === 'partition'
              ? tool.side.includes(node.id)
              : subject.marks.includes(`n${node.id}`)}
            muted={subject.mutesServer(node.id)}
            recovering={recovery.checks(node)}
            hidesPreVote={walkthroughs.isOnTour}
            hasRoomAbove={!story.isOpen && !subject.named}
            showsAlerts={!showsRecovery && !story.isShown && !page.isTeaching}
            tabindex={tabindex(`[data-node="${node.id}"]`)}
            onclick={() => page.clickServer(node)}
          />
          {#if note && room}
            <Note {note} server={node.id} {room} />
          {/if}
        {/if}
      {/each}
      <ClientLines clients={clientReplies.slice(0, fitted.clientLines)} {stage} />
      {#if hasKeyLine}
        <KeyLine {stage} />
      {/if}
      {#if conflict && stage.clientSize === 'card'}
        {const [one, other] = $derived(holders.map((id) => stage.clients[id - 1]))}
        {#if one && other}
          <Holders {one} {other} color={conflict} />
        {/if}
      {/if}
      {#each clients as client, at (client.id)}
        {const here = $derived(stage.clients[at])}
        {#if here && client.id !== hiddenClient}
          <Client
            {client}
            prompt={promptOf(client.id)}
            at={here}
            size={stage.clientSize}
            showsReply={hasSites}
            says={clientReplies[at]}
            conflict={holders.includes(client.id) ? conflict : undefined}
            marked={subject.marks.includes(`c${client.id}`)}
            muted={subject.mutesClient(client.id)}
            selected={selected !== undefined &&
              'client' in selected &&
              selected.client === client.id}
            asks={clients.length === 1 &&
              !hasPanel &&
              inset.left === 0 &&
              !narrow &&
              (!hasSites || stage.clientSize === 'card') &&
              !page.presenting.isOn}
            {requestAt}
            tabindex={tabindex(`[data-client="${client.id}"]`)}
            onclick={() => session.select({ client: client.id })}
          />
        {/if}
      {/each}
      {#if service}
        <Model
          {service}
          found={shown.found}
          {narrow}
          at={stage.model}
          selected={selected !== undefined && 'model' in selected}
          tabindex={tabindex('[data-model]')}
          onclick={() => session.select({ model: true })}
        />
      {/if}
      {#each manyMessages ? [] : messages as message (message.id)}
        {const route = $derived(routeOf(message))}
        <!-- Stories and lessons hide the leader's status requests, which none of them explains. -->
        {#if route && !((story.isTold || page.isTeaching) && message.kind.startsWith('status'))}
          <Message
            {message}
            nameOf={shown.nameOf}
            {route}
            time={shown.time}
            selected={message.id === selectedMessage}
            muted={subject.named !== undefined}
            readable={labels.get(message.id)}
            {stage}
          />
        {/if}
      {/each}
      <!-- The caches are drawn after the messages, so that none covers a value. -->
      {#each shown.stage?.caches ?? [] as cache (cache.server)}
        {const at = $derived(cache.server - 1)}
        {const node = $derived(shown.nodes[at])}
        {const server = $derived(stage.nodes[at])}
        {const room = $derived(stage.caches[at])}
        {#if node && server && room && !recovery.checks(node)}
          <ServerCache
            {cache}
            keys={keys.shown}
            {room}
            maxRows={layout.cacheRows}
            hasRoomBelow={!explains && room.bottom + CACHE.overhang <= stage.bottom}
            {server}
            onfollow={keys.follow}
          />
        {/if}
      {/each}
      {#each shown.stage?.servers ?? [] as { id, catchUp } (id)}
        {const here = $derived(stage.nodes[id - 1])}
        {#if catchUp && here && shown.leader?.id !== id}
          <CatchUp {catchUp} server={id} at={here} {stage} />
        {/if}
      {/each}
      <Majorities {majorities} radius={stage.radius} part="names" />
      {#each narrow ? [] : shown.nodes.filter((node) => recovery.checks(node)) as node (node.id)}
        {const here = $derived(stage.nodes[node.id - 1])}
        {const room = $derived(stage.caches[node.id - 1])}
        {#if here && room && snapshot?.server !== node.id}
          <RecoveryDisk at={here} {room} rows={recovery.rowsOf(node) ?? []} />
        {/if}
      {/each}
      {#if (subject.chips.length > 0 || snapshot) && !isAboutLag}
        <Chips {stage} {routeOf} taken={textBoxes} {divider} {narrow} {snapshot} />
      {/if}
      {#if explanation}
        <path class="pointer" d={explanation.pointer} />
        <text class="explains over" x={explanation.x} y={explanation.y}>election timer</text>
      {/if}
      {#if gesture.active}
        <GesturePreview {gesture} time={shown.time} />
      {/if}
    </svg>
    {#if manyMessages}
      <ManyMessages
        {width}
        {height}
        messages={placedMessages}
        marked={[selectedMessage, hovered?.id]}
      />
    {/if}
    {#each hasTimeoutButtons ? shown.nodes : [] as node, at (node.id)}
      {const room = $derived(noteRooms[at])}
      {#if room && offersTimeout(session, node)}
        <TimeOutButton server={node.id} {room} />
      {/if}
    {/each}
    {#if fitted.place && (figure.evidence || figure.lag)}
      <StageFigure place={fitted.place} {stage} />
    {/if}
    {#if shown.trace && !session.playback.moving}
      <PrintedOnStage {stage} hasRoomBelow={narrow && inset.bottom === 0} />
    {/if}
    {#if gestureText}
      <p class="told" role="status" style:left="{gestureText.x}px" style:top="{gestureText.y}px">
        {gesture.text}
      </p>
    {/if}
  {/if}
</div>

<style>
.stage {
  position: absolute;
  inset: 0;
  overflow: hidden;
}
svg {
  position: absolute;
  inset: 0;
  display: block;
  touch-action: none;
  user-select: none;
  font-family: var(--sans);
}
stop {
  stop-color: var(--term);
  stop-opacity: 0.8;
}
.glow {
  stop-color: light-dark(transparent, color-mix(in srgb, var(--term) 30%, transparent));
}
.thin {
  stop-opacity: 0;
}
/* For `Message`. */
svg :global(.shape) {
  fill: var(--term);
  stroke: var(--ink);
  stroke-width: 1.6;
  stroke-linejoin: round;
}
svg :global(.shape.plain) {
  fill: var(--soft);
}
svg :global(.shape.answer) {
  fill: var(--stage);
  stroke: var(--edge);
  stroke-width: 3;
}
/* For `Sites`, `Partitions` and `PartitionLabels`. */
svg :global(.group) {
  --area: color-mix(in srgb, var(--ink) 4%, var(--stage));
}
svg :global(.group.majority) {
  --area: color-mix(in srgb, var(--good) 9%, var(--stage));
}
/* An outline behind a label keeps lines from crossing it. */
svg :global(.over) {
  paint-order: stroke;
  stroke: var(--stage);
  stroke-width: 7px;
  stroke-linejoin: round;
}
.route {
  fill: none;
  stroke: var(--wire);
  stroke-width: 2;
  stroke-linecap: round;
  stroke-dasharray: 1 7;
  pointer-events: none;
}
.pointer {
  fill: none;
  stroke: var(--soft);
  stroke-width: 1.2;
}
.explains {
  font-size: 13px;
  fill: var(--soft);
}
.aiming :global(:is(.server, .message)) {
  cursor: crosshair;
}
.pointing {
  cursor: pointer;
}
.dragging,
.dragging :global(*) {
  cursor: grabbing;
}
.told {
  position: absolute;
  translate: -50% calc(-100% - 18px);
  padding: 4px 10px;
  border-radius: 8px;
  background: var(--ink);
  color: var(--stage);
  font-size: 13px;
  font-weight: 600;
  white-space: nowrap;
  pointer-events: none;
}
</style>
