/** Where the page leads to. The manual lies beside it, wherever it is served. */

/** From the build. It is empty until `cargo xtask address` has set it. */
declare const REPOSITORY: string;

export const MANUAL = 'docs/index.html';
export const CODE_MAP = 'docs/ARCHITECTURE.html';

/** Without an address, the map of the code stands in for the code. */
export const sourceCode = (): string => REPOSITORY || CODE_MAP;

export const sourceLine = (path: string, line = 1): string | undefined =>
  REPOSITORY ? `${REPOSITORY}/blob/HEAD/${path}#L${line}` : undefined;
