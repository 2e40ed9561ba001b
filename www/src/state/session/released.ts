/**
 * Defines `window.flotilla`, for tests, scripts and the browser's console. It has every name that a
 * release had.
 */

import type { Session } from './session.svelte';

export function publish(session: Session): void {
  // A script's action opens no steps, which would pause its run.
  const flotilla = { act: session.actions.carryOut.bind(session.actions) };
  function addAs<Part extends object>(name: PropertyKey, part: Part, member: keyof Part): void {
    Object.defineProperty(flotilla, name, {
      enumerable: true,
      get: () => (typeof part[member] === 'function' ? part[member].bind(part) : part[member]),
      set: (value: Part[keyof Part]) => {
        part[member] = value;
      },
    });
  }
  function add<Part extends object>(part: Part, ...names: (keyof Part)[]): void {
    for (const name of names) addAs(name, part, name);
  }

  const { shown, feedback, queue, playback, actions, provenance } = session;
  add(provenance, 'origin', 'changedByHand');
  add(session, 'former', 'panic', 'catalogue', 'branches', 'select');
  add(session, 'open', 'reopen', 'startAgain', 'reseed', 'configure', 'setMutants', 'setRule');
  add(session, 'switchRun', 'extendRecording', 'showKeys', 'checkIsScenario', 'toml', 'finalToml');

  add(shown, 'opened', 'run', 'scenario', 'actionFacts', 'settings', 'recording', 'exercise');
  add(shown, 'time', 'step', 'headTime', 'endTime', 'thinnedBefore', 'isReplay', 'present');
  add(shown, 'nodes', 'logs', 'clients', 'connections', 'stage', 'service', 'found', 'messages');
  add(shown, 'cuts', 'history', 'markers', 'violations', 'rules', 'expectations', 'details');
  add(shown, 'message', 'selected', 'selectedNode', 'leader', 'placeOf');
  add(feedback, 'notice', 'left', 'problem');
  add(queue, 'busy', 'library', 'ask');

  add(playback, 'playing', 'playsTo', 'underway', 'moving', 'target', 'reached', 'progress');
  add(playback, 'heldAt', 'timesHeld', 'seeks', 'speed', 'hurry', 'stops', 'awaitedClient');
  add(playback, 'slowUntil', 'cancel', 'togglePlay', 'playTo', 'tick', 'resume');
  add(playback, 'stepForward', 'stepBack', 'jump');
  addAs('go', playback, 'execute');
  addAs('way', playback, 'search');
  addAs('goTo', playback, 'seek');

  add(actions, 'actOnCluster', 'pending', 'lastByHand', 'comesAgain');
  add(actions, 'removeAction', 'moveAction', 'undo');
  Object.assign(globalThis, { flotilla });
}
