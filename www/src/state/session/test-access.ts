/** Defines `window.flotilla`, through which the browser tests and benchmarks reach the session. */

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

  const { shown, queue, playback, actions } = session;
  add(session, 'catalogue', 'branches', 'open', 'reseed', 'configure', 'toml');
  add(shown, 'run', 'scenario', 'settings', 'time', 'step', 'endTime');
  add(shown, 'nodes', 'messages', 'markers', 'violations', 'rules');
  add(queue, 'library', 'ask');
  add(playback, 'playing', 'playsTo', 'speed', 'togglePlay', 'tick', 'stepForward', 'jump');
  addAs('goTo', playback, 'seek');
  add(actions, 'lastByHand');
  add(session.edits, 'undo');
  Object.assign(globalThis, { flotilla });
}
