/** The parameters of an address that name a run to open. */
export const RUN_PARAMETERS = ['lesson', 'exercise', 'scenario', 'logs'] as const;

/** Tells whether this is the small form of the playground, for a frame in an article. */
export const isEmbedded = (): boolean => new URLSearchParams(location.search).has('embed');
