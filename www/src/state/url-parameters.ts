/** The parameters of an address that name a run to open. */
export const RUN_PARAMETERS = ['lesson', 'exercise', 'scenario', 'logs'] as const;

/** Returns the query of a pasted address, if that names a run or Home. */
export function queryOfAddress(text: string): URLSearchParams | undefined {
  const query = new URLSearchParams(/^[^\s?]*\?([^\s#]+)(?:#\S*)?$/.exec(text.trim())?.[1]);
  return ['home', ...RUN_PARAMETERS].some((name) => query.has(name)) ? query : undefined;
}

/** Tells whether this is the small form of the playground, for a frame in an article. */
export const isEmbedded = (): boolean => new URLSearchParams(location.search).has('embed');
