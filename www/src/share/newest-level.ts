export const NEWEST_LEVEL = 3;

/** The files of `tests/scenarios` keep their levels, because tests hold those levels to their recorded runs. */
export const atNewestLevel = (file: string): string =>
  file.replace(/^flotilla = \d+/m, `flotilla = ${NEWEST_LEVEL}`);
