/** `window.flotilla`, for tests, scripts and the browser's console. It has every name that a release had. */

import type { Session } from './session.svelte';

export function publish(session: Session): void {
  const flotilla = {};
  function add<Part extends object>(part: Part, ...names: (keyof Part)[]): void {
    for (const name of names) {
      Object.defineProperty(flotilla, name, {
        enumerable: true,
        get: () => (typeof part[name] === 'function' ? part[name].bind(part) : part[name]),
        set: (value: Part[keyof Part]) => {
          part[name] = value;
        },
      });
    }
  }
  const { shown, feedback, queue, playback, actions } = session;
  add(session, 'origin', 'former', 'changedByHand', 'panic', 'catalogue', 'branches', 'select');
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
  add(playback, 'slowUntil', 'go', 'way', 'cancel', 'togglePlay', 'playTo', 'tick', 'resume');
  add(playback, 'stepForward', 'stepBack', 'jump', 'goTo');
  add(actions, 'actOnCluster', 'pending', 'lastByHand', 'comesAgain');
  add(actions, 'act', 'removeAction', 'moveAction', 'undo');
  Object.assign(globalThis, { flotilla });
}
