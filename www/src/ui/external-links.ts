/**
 * The addresses of the manual and the source code. The manual lies beside the playground, wherever
 * that is served.
 */

/**
 * The repository's address, which the build fills in. It is empty until `cargo xtask address` has
 * set it.
 */
declare const REPOSITORY: string;

export const MANUAL = 'docs/index.html';
export const CODE_MAP = 'docs/ARCHITECTURE.html';

/** Returns the address of the repository, or that of the code map if there is none. */
export const sourceCode = (): string => REPOSITORY || CODE_MAP;

export const sourceLine = (path: string, line = 1): string | undefined =>
  REPOSITORY ? `${REPOSITORY}/blob/HEAD/${path}#L${line}` : undefined;
