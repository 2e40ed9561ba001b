export const NEWEST_LEVEL = 5;

/** How a new scenario file begins. */
export const HEADER = `flotilla = ${NEWEST_LEVEL}\nrelease = "0.5.0"`;

/** The files of `tests/scenarios` keep their levels and releases, because tests hold those to their recorded runs. */
export const atNewestLevel = (file: string): string =>
  file.replace(/^flotilla = \d+(\r?\nrelease = .*)?/m, HEADER);
