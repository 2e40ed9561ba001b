/** The parameters of an address that name a run to open. */
export const RUN_PARAMETERS = ['lesson', 'exercise', 'scenario', 'logs'] as const;
